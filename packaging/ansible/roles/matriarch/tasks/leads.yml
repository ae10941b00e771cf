---
- name: Check whether PostgreSQL is in recovery
  ansible.builtin.command:
    argv: [runuser, -u, postgres, --, psql, -XAt, -p, "{{ matriarch_port }}", -c, SELECT pg_is_in_recovery()]
  register: matriarch_recovers
  changed_when: false
  check_mode: false
  when: not matriarch_witness | bool

- name: Record whether this host is the primary
  ansible.builtin.set_fact:
    matriarch_leads: "{{ matriarch_recovers.stdout | default('t') == 'f' }}"
