---
- name: Request a join token
  ansible.builtin.include_tasks: run.yml
  vars:
    matriarch_on: "{{ matriarch_speaker }}"
    matriarch_words: [invite]
    matriarch_retries: 12

# matriarch join ADDRESS --token TOKEN
- name: Save the join command
  ansible.builtin.set_fact:
    matriarch_invitation: "{{ matriarch_document['join'].split() }}"
  no_log: true

# A member that has just failed counts as lost only after its ttl.
- name: Join the cluster
  ansible.builtin.include_tasks: run.yml
  vars:
    matriarch_words: >-
      {{ ['join', matriarch_invitation[2]] + (['--replace', matriarch_replaces] if matriarch_replaces else [])
         + (['--witness'] if matriarch_witness | bool else []) + matriarch_node_options }}
    matriarch_secrets:
      MATRIARCH_TOKEN: "{{ matriarch_invitation[4] }}"
    matriarch_retries: "{{ 8 if matriarch_replaces else 0 }}"
