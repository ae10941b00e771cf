---
- name: Check which hosts already have a node
  ansible.builtin.stat:
    path: /etc/matriarch/{{ matriarch_cluster }}.yml
    get_checksum: false
  delegate_to: "{{ item }}"
  loop: "{{ matriarch_members }}"
  ignore_unreachable: true
  register: matriarch_found

- name: Classify the hosts
  ansible.builtin.set_fact:
    matriarch_nodes: "{{ matriarch_found.results | selectattr('stat', 'defined') | selectattr('stat.exists') | map(attribute='item') | list }}"
    matriarch_silent: "{{ matriarch_found.results | rejectattr('stat', 'defined') | map(attribute='item') | list }}"
    matriarch_witnesses: >-
      {{ matriarch_members | map('extract', hostvars) | selectattr('matriarch_witness', 'defined')
         | selectattr('matriarch_witness', 'truthy', convert_bool=true) | map(attribute='inventory_hostname') | list }}

- name: Refuse to create a second cluster
  ansible.builtin.fail:
    msg: >-
      Not creating cluster {{ matriarch_cluster }}. No reachable host has its database, but the cluster may already exist on:
      {{ (matriarch_silent + matriarch_nodes) | join(', ') }}.
      If all database hosts are permanently lost, see "Restoring after losing all hosts" in docs/backups.md.
  when:
    - matriarch_nodes | difference(matriarch_witnesses) | length == 0
    - (matriarch_silent + matriarch_nodes) | length > 0

- name: Choose the node that runs cluster-wide commands
  ansible.builtin.set_fact:
    matriarch_speaker: >-
      {{ (matriarch_nodes + matriarch_members | select('in', ansible_play_batch) | list) | reject('in', matriarch_witnesses) | first }}

- name: Enable and start the node's service
  ansible.builtin.systemd:
    name: matriarch@{{ matriarch_cluster }}
    enabled: true
    state: started
  when: inventory_hostname in matriarch_nodes

- name: Create the cluster
  ansible.builtin.include_tasks: run.yml
  vars:
    matriarch_words: "{{ ['create', matriarch_cluster, '--port', matriarch_port] + matriarch_create_options + matriarch_node_options }}"
  when: inventory_hostname == matriarch_speaker and not matriarch_nodes

- name: Join the other hosts one at a time
  ansible.builtin.include_tasks: join.yml
  loop: "{{ matriarch_members | reject('in', matriarch_nodes + [matriarch_speaker]) | list }}"
  loop_control:
    loop_var: matriarch_guest
  when: inventory_hostname == matriarch_guest
