---
matriarch_cluster: main
# All hosts of the cluster, also those that --limit leaves out.
matriarch_members: "{{ groups['databases'] }}"
# A .deb on the controller, or the name of a package that apt knows.
matriarch_package: matriarch
matriarch_postgresql_package: postgresql
matriarch_update_cache: true
matriarch_port: 5432
# For `matriarch create`, such as [--locale, de_DE.UTF-8]. They count only for a new cluster.
matriarch_create_options: []

# Of one host. Options for `create` or `join`, such as [--site, east, --address, 10.0.0.1]; they count only for a new node.
matriarch_node_options: []
matriarch_witness: false
# The lost member whose place this host takes. It may be its own name.
matriarch_replaces: ""

# Keys of the dynamic configuration, such as {postgresql.parameters.work_mem: 16MB}. Nothing is restarted for them.
matriarch_settings: {}
# [{name: shop, password: "{{ vault_shop_password }}"}]; a SCRAM hash will do. What is taken out of these two lists is not dropped.
matriarch_users: []
# [{name: shop, owner: shop}]. The owner counts only for a new one.
matriarch_databases: []
# Lines of pg_hba in their order, before the line of `create` that lets every user in; then those that are removed.
matriarch_hba: []
matriarch_hba_absent: []

# As for `matriarch backup setup --repo`. Empty: no backups. The first setup restarts each server.
matriarch_backup_repo: ""
# Options of pgBackRest, such as {repo1-retention-full: 4}.
matriarch_backup_options: {}
# Secrets, such as AWS_SECRET_ACCESS_KEY and MATRIARCHCTL_BACKUP_PASSPHRASE.
matriarch_backup_environment: {}

# The hosts that get a router. They may be members too.
matriarch_routers: "{{ groups['routers'] | default([]) }}"
matriarch_router: pgbouncer
matriarch_router_options: []  # more words for `matriarch route`, such as [--pool, transaction]

# Of the patch night.
matriarch_reboot: true
