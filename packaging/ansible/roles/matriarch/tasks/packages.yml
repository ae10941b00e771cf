---
- name: Update the package lists
  ansible.builtin.apt:
    update_cache: true
    cache_valid_time: 3600
  changed_when: false
  when: matriarch_update_cache | bool

- name: Install PostgreSQL and pgBackRest
  ansible.builtin.apt:
    name: "{{ [matriarch_postgresql_package] + (['pgbackrest'] if matriarch_backup_repo else []) }}"
  when: inventory_hostname in matriarch_members and not matriarch_witness | bool

- name: Install psql for PgBouncer's console
  ansible.builtin.apt:
    name: postgresql-client
  when: inventory_hostname in matriarch_routers and (inventory_hostname not in matriarch_members or matriarch_witness | bool)

- name: Copy Matriarch's package
  ansible.builtin.copy:
    src: "{{ matriarch_package }}"
    dest: /var/cache/apt/matriarch.deb
    mode: "0644"
  register: matriarch_copied
  when: matriarch_package.endswith('.deb')

# One host at a time: in an upgrade each replaces its part of the store.
- name: Install the copied package
  ansible.builtin.apt:
    deb: /var/cache/apt/matriarch.deb
    install_recommends: false
  throttle: 1
  when: matriarch_package.endswith('.deb') and not (ansible_check_mode and matriarch_copied is changed)

- name: Install Matriarch from a repository
  ansible.builtin.apt:
    name: "{{ matriarch_package }}"
    install_recommends: false
  throttle: 1
  when: not matriarch_package.endswith('.deb')
