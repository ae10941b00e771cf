---
# ansible-playbook -i INVENTORY patch-night.yml; see docs/os-patching.md
- name: Find the primary
  hosts: databases
  become: true
  any_errors_fatal: true
  tasks:
    - name: Check whether this host is the primary
      ansible.builtin.import_role:
        name: matriarch
        tasks_from: leads

    - name: Group the hosts by role
      ansible.builtin.group_by:
        key: "{{ 'matriarch_last' if matriarch_leads else 'matriarch_first' }}"
      changed_when: false

# The primary is patched last, so that only one switchover is needed.
- name: Patch and reboot the hosts one at a time
  hosts: matriarch_first:matriarch_last
  become: true
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Patch this host
      ansible.builtin.import_role:
        name: matriarch
        tasks_from: patch
