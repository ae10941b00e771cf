---
- name: Update the lists of packages
  ansible.builtin.apt:
    update_cache: true
  changed_when: false
  when: matriarch_update_cache | bool

- name: Wait until this host may go down
  ansible.builtin.command: matriarch drain
  changed_when: true

- name: Upgrade all packages
  ansible.builtin.apt:
    upgrade: safe

- name: Reboot
  ansible.builtin.reboot:
  when: matriarch_reboot | bool

# A member does that by itself when its host has booted.
- name: Take part again
  ansible.builtin.command: matriarch drain --end
  register: matriarch_ended
  until: matriarch_ended.rc == 0
  retries: 12
  changed_when: true
  when: matriarch_witness | bool or not matriarch_reboot | bool

- name: Wait until the cluster is protected again
  ansible.builtin.command: matriarch wait --for protected --timeout 10min
  changed_when: false
