---
# YAML makes null of a blank, and a number of 0123. The loop goes over numbers, since Ansible prints its items.
- name: Check the users
  ansible.builtin.assert:
    that:
      - matriarch_users[item].keys() | sort == ['name', 'password']
      - matriarch_users[item].password is string or matriarch_users[item].password is vault_encrypted
      - matriarch_users[item].password | string is not match('(md5[0-9a-f]{32})?$')
      - matriarch_users[item].name is not match('(postgres|replicator|rewinder|matriarch|matriarch_.*)$')
    fail_msg: >-
      Invalid entry in matriarch_users: {{ matriarch_users[item].name }} needs a password, which must be a quoted string and not an MD5 hash.
      Only the keys name and password are allowed, and the name must not be that of one of the cluster's internal roles.
    quiet: true
  loop: "{{ range(matriarch_users | length) | list }}"

- name: Check the databases
  ansible.builtin.assert:
    that: item.keys() | difference(['name', 'owner']) | length == 0
    fail_msg: An entry in matriarch_databases may have only the keys name and owner.
    quiet: true
  loop: "{{ matriarch_databases }}"

- name: Install the packages
  ansible.builtin.import_tasks: packages.yml

- name: Set up the cluster
  when: not ansible_check_mode
  block:
    - name: Set up the nodes
      ansible.builtin.import_tasks: nodes.yml

    - name: Configure the cluster
      ansible.builtin.include_tasks: configuration.yml
      when: inventory_hostname == ansible_play_batch[0]

    - name: Set up a router
      ansible.builtin.include_tasks: router.yml
      when: inventory_hostname in matriarch_routers
