---
matriarch_cluster: main
# All hosts of the cluster, including those excluded by --limit.
matriarch_members: "{{ groups['databases'] }}"
# The path of a .deb file on the control node, or the name of a package in an apt repository.
matriarch_package: matriarch
matriarch_postgresql_package: postgresql
matriarch_update_cache: true
matriarch_port: 5432
# Options for `matriarch create`, such as [--locale, de_DE.UTF-8]. They apply only when the cluster is created.
matriarch_create_options: []

# Per-host options for `create` or `join`, such as [--site, east, --address, 10.0.0.1]. They apply only when the node is created.
matriarch_node_options: []
matriarch_witness: false
# The name of the lost member that this host replaces. This may be the host's own name.
matriarch_replaces: ""

# Keys of the dynamic configuration, such as {postgresql.parameters.work_mem: 16MB}. The role does not restart PostgreSQL to apply them.
matriarch_settings: {}
# Login roles, such as [{name: shop, password: "{{ vault_shop_password }}"}]. The password may be a SCRAM hash.
# Removing an entry from this list or from matriarch_databases does not drop the role or database.
matriarch_users: []
# Databases, such as [{name: shop, owner: shop}]. The owner is set only when the database is created.
matriarch_databases: []
# pg_hba lines to add, in this order. They are inserted before the default line, which allows every user.
matriarch_hba: []
# pg_hba lines to remove.
matriarch_hba_absent: []

# The backup repository, as for `matriarch backup setup --repo`. If empty, backups are not set up. The first setup restarts each server.
matriarch_backup_repo: ""
# pgBackRest options, such as {repo1-retention-full: 4}.
matriarch_backup_options: {}
# Environment variables for `backup setup`, such as AWS_SECRET_ACCESS_KEY and MATRIARCHCTL_BACKUP_PASSPHRASE.
matriarch_backup_environment: {}

# The hosts that run a router. They may also be members.
matriarch_routers: "{{ groups['routers'] | default([]) }}"
matriarch_router: pgbouncer
matriarch_router_options: []  # more options for `matriarch route`, such as [--pool, transaction]

# Whether patch-night.yml reboots each host after upgrading its packages.
matriarch_reboot: true
