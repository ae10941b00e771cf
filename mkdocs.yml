# The manual as a site with search: python3 -m mkdocs build, or serve. It loads nothing from other hosts.
site_name: Matriarch
site_dir: build/manual
strict: true
use_directory_urls: false
theme:
  name: readthedocs
  highlightjs: false
markdown_extensions:
  - tables
  - pymdownx.superfences
  - toc:
      permalink: true
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}  # GitHub's anchors
nav:
  - Contents: index.md
  - Begin here: [first-cluster.md, concepts.md, failover.md]
  - Runbooks: [troubleshooting.md]
  - Setting up: [install.md, packages.md, kubernetes.md, automation.md, import.md, migrating-from-patroni.md]
  - Before production: [promises.md, connecting.md, routing.md, backups.md, archive.md, monitoring.md, dashboard.md, security.md, logins.md, takeover.md, watchdog.md,
                        failover-time.md, sites.md, change-capture.md]
  - From day to day: [operating.md, patch-night.md, members.md, history.md, logs.md, upgrading.md, operations.md, stores.md, store-move.md]
  - Reference:
      - reference/index.md
      - reference/configuration.md
      - reference/sizing.md
      - reference/commands.md
      - reference/ctl.md
      - reference/rest.md
      - reference/checks.md
      - reference/rehearsal.md
      - reference/metrics.md
      - reference/faults.md
      - reference/takeover.md
      - reference/sessions.md
      - reference/recovery.md
      - reference/archive.md
      - reference/upgrading.md
      - reference/major-upgrade.md
      - reference/import.md
      - reference/operations.md
      - reference/drivers.md
      - reference/routers.md
      - reference/sites.md
      - reference/change-capture.md
      - reference/stores.md
      - reference/kubernetes.md
      - reference/automation.md
      - reference/service.md
      - reference/platforms.md
      - reference/access.md
      - reference/secrets.md
      - reference/limits.md
      - reference/compatibility.md
      - reference/migrating-by-hand.md
      - reference/architecture.md
      - reference/invariants.md
      - reference/benchmarks.md
