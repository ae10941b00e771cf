---
- name: Manage users and databases on the primary
  vars:
    matriarch_psql: [runuser, -u, postgres, --, psql, -XqAt, -v, ON_ERROR_STOP=1, -p, "{{ matriarch_port }}"]
    matriarch_primary: "{{ (matriarch_roles.results | selectattr('stdout', 'defined') | selectattr('stdout', 'eq', 'f') | first).item }}"
  block:
    - name: Find the primary
      ansible.builtin.command:
        argv: "{{ matriarch_psql + ['-c', 'SELECT pg_is_in_recovery()'] }}"
      delegate_to: "{{ item }}"
      loop: "{{ matriarch_members | reject('in', matriarch_witnesses + matriarch_silent) | list }}"
      register: matriarch_roles
      changed_when: false
      failed_when: false

    - name: Read the password hashes
      ansible.builtin.command:
        argv: "{{ matriarch_psql + ['-c', 'SELECT json_object_agg(rolname, rolpassword) FROM pg_authid'] }}"
      delegate_to: "{{ matriarch_primary }}"
      register: matriarch_hashes
      changed_when: false
      no_log: true

    # Only a hash leaves the controller.
    - name: Create users, and set their passwords
      vars:
        matriarch_user: "{{ matriarch_users[item] }}"
        matriarch_had: "{{ (matriarch_hashes.stdout | from_json).get(matriarch_user.name) }}"
      ansible.builtin.command:
        argv: "{{ matriarch_psql + ['-1', '-v', 'name=' + matriarch_user.name, '-f', '-'] }}"
        stdin: |
          SELECT format('CREATE ROLE %I LOGIN', :'name') WHERE NOT EXISTS (SELECT FROM pg_roles WHERE rolname = :'name') \gexec
          ALTER ROLE :"name" PASSWORD '{{ matriarch_user.password | matriarch_scram }}';
      delegate_to: "{{ matriarch_primary }}"
      loop: "{{ range(matriarch_users | length) | list }}"
      when: matriarch_user.password | matriarch_scram(like=matriarch_had) != matriarch_had
      changed_when: true
      no_log: true

    - name: Create databases
      ansible.builtin.command:
        argv: "{{ matriarch_psql + ['-v', 'name=' + item.name, '-v', 'owner=' + item.owner | default('postgres')] }}"
        stdin: |
          SELECT format('CREATE DATABASE %I OWNER %I', :'name', :'owner'), 'SELECT ''made'''
            WHERE NOT EXISTS (SELECT FROM pg_database WHERE datname = :'name') \gexec
      delegate_to: "{{ matriarch_primary }}"
      loop: "{{ matriarch_databases }}"
      register: matriarch_made
      changed_when: matriarch_made.stdout == 'made'
