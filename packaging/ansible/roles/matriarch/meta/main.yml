---
galaxy_info:
  role_name: matriarch
  namespace: matriarch
  author: Matriarch
  description: A PostgreSQL cluster with Matriarch, its users, backups and a router
  license: Apache-2.0
  min_ansible_version: "2.14"
  platforms:
    - name: Debian
      versions:
        - all
dependencies: []
