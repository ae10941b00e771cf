---
- name: Read a node's API address, credentials and CA certificate
  ansible.builtin.slurp:
    src: /etc/matriarch/{{ matriarch_cluster }}{{ item }}
  delegate_to: "{{ matriarch_speaker }}"
  loop: [.yml, /authority.crt]
  register: matriarch_read
  no_log: true

- name: Install the cluster's CA certificate
  ansible.builtin.copy:
    content: "{{ matriarch_read.results[1].content | b64decode }}"
    dest: /etc/matriarch/{{ matriarch_cluster }}-authority.crt
    mode: "0644"
  when: inventory_hostname not in matriarch_members

# Each changes the members' files, so one after the other.
- name: Run the router
  ansible.builtin.include_tasks: run.yml
  vars:
    matriarch_api: "{{ (matriarch_read.results[0].content | b64decode | from_yaml).restapi }}"
    matriarch_is_far: "{{ inventory_hostname not in matriarch_members or matriarch_witness | bool }}"
    matriarch_words: "{{ ['route', matriarch_router] + matriarch_router_options }}"
    matriarch_from_afar:
      DCS_URL: https://{{ matriarch_api.connect_address }}
      PATRONI_CTL_CACERT: /etc/matriarch/{{ matriarch_cluster }}{{ '/' if inventory_hostname in matriarch_members else '-' }}authority.crt
      PATRONI_CTL_USERNAME: "{{ matriarch_api.authentication.username }}"
      PATRONI_CTL_PASSWORD: "{{ matriarch_api.authentication.password }}"
    matriarch_secrets: "{{ matriarch_from_afar if matriarch_is_far else {} }}"
  loop: "{{ matriarch_routers }}"
  when: inventory_hostname == item
