# The manual as a site with search: python3 -m mkdocs build, or serve. It loads nothing from other hosts.
site_name: Matriarch
site_dir: build/manual
strict: true
use_directory_urls: false
theme:
  name: readthedocs
  highlightjs: false
extra_css: [site.css]
markdown_extensions:
  - tables
  - pymdownx.superfences
  - toc:
      permalink: true
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}  # GitHub's anchors
nav:
  - Overview: index.md
  - Introduction: [getting-started.md, concepts.md, failover.md, guarantees.md, comparison.md, faq.md]
  - Runbooks: [troubleshooting.md]
  - Installation and migration: [install.md, packages.md, kubernetes.md, automation.md, migrating-a-database.md, migrating-from-patroni.md]
  - Preparing for production: [production-checklist.md, connecting.md, rails.md, read-replicas.md, backups.md, wal-archiving.md, monitoring.md, dashboard.md, security.md, authentication.md, fast-failover.md,
                               watchdog.md, failover-time.md, multi-datacenter.md, disaster-recovery.md, logical-replication.md]
  - Administration: [administration.md, extensions.md, os-patching.md, members.md, event-log.md, logs.md, upgrading.md, consensus-store.md]
  - Reference:
      - reference/index.md
      - reference/configuration.md
      - reference/sizing.md
      - reference/commands.md
      - reference/ctl.md
      - reference/rest.md
      - reference/checks.md
      - reference/guarantee-checks.md
      - reference/readiness-checks.md
      - reference/metrics.md
      - reference/faults.md
      - reference/sessions.md
      - reference/recovery.md
      - reference/major-upgrade.md
      - reference/import.md
      - reference/long-running-operations.md
      - reference/drivers.md
      - reference/routers.md
      - reference/stores.md
      - reference/helm-chart.md
      - reference/service.md
      - reference/platforms.md
      - reference/access.md
      - reference/secrets.md
      - reference/limits.md
      - reference/compatibility.md
      - reference/manual-migration.md
      - reference/architecture.md
      - reference/invariants.md
      - reference/benchmarks.md
