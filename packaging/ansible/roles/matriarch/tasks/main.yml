---
- name: Install the packages
  ansible.builtin.import_tasks: packages.yml

- name: Set up the cluster
  when: not ansible_check_mode
  block:
    - name: Make the nodes
      ansible.builtin.import_tasks: nodes.yml

    - name: Configure the cluster
      ansible.builtin.include_tasks: configuration.yml
      when: inventory_hostname == ansible_play_batch[0]

    - name: Set up a router
      ansible.builtin.include_tasks: router.yml
      when: inventory_hostname in matriarch_routers
