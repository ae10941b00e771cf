---
- name: Update the package lists
  ansible.builtin.apt:
    update_cache: true
  changed_when: false
  when: matriarch_update_cache | bool

- name: Drain this host
  ansible.builtin.command: matriarch drain
  changed_when: true

- name: Upgrade all packages
  ansible.builtin.apt:
    upgrade: safe

- name: Reboot
  ansible.builtin.reboot:
  when: matriarch_reboot | bool

# A member ends its drain automatically after a reboot.
- name: End the drain
  ansible.builtin.command: matriarch drain --end
  register: matriarch_ended
  until: matriarch_ended.rc == 0
  retries: 12
  changed_when: true
  when: matriarch_witness | bool or not matriarch_reboot | bool

- name: Wait until the cluster is protected again
  ansible.builtin.command: matriarch wait --for protected --timeout 10min
  changed_when: false
