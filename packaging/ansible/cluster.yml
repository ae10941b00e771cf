---
# ansible-playbook -i INVENTORY cluster.yml; see docs/automation.md
- name: Set up PostgreSQL with Matriarch
  hosts: databases:routers
  become: true
  roles:
    - matriarch
