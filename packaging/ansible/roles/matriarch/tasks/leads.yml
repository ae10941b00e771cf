---
- name: Ask this host's server for its role
  ansible.builtin.command:
    argv: [runuser, -u, postgres, --, psql, -XAt, -p, "{{ matriarch_port }}", -c, SELECT pg_is_in_recovery()]
  register: matriarch_recovers
  changed_when: false
  check_mode: false
  when: not matriarch_witness | bool

- name: Note whether it leads
  ansible.builtin.set_fact:
    matriarch_leads: "{{ matriarch_recovers.stdout | default('t') == 'f' }}"
