---
# Loops go over numbers: Ansible prints their items, and these may hold secrets.
- name: Configure the cluster through one node
  vars:
    matriarch_on: "{{ matriarch_speaker }}"
  block:
    - name: Wait for a primary
      ansible.builtin.include_tasks: run.yml
      vars:
        matriarch_words: [wait, --for, writable, --timeout, 5min]

    - name: Set the dynamic configuration
      ansible.builtin.include_tasks: run.yml
      vars:
        matriarch_words: >-
          {{ ['edit-config', '--force']
             + matriarch_settings.keys() | zip(matriarch_settings.values() | map('to_json')) | map('join', '=') | map('regex_replace', '^', '--set=') | list }}
      when: matriarch_settings | length > 0

    - name: Read pg_hba
      ansible.builtin.include_tasks: run.yml
      vars:
        matriarch_words: [hba, list]
      when: matriarch_hba | length > 0

    - name: Save the current pg_hba lines
      ansible.builtin.set_fact:
        matriarch_present: "{{ matriarch_document.lists | map(attribute='lines') | flatten | map('split') | list }}"
      no_log: true
      when: matriarch_hba | length > 0

    # The first matching line applies, and the default line matches every user. Lines are added in order, because each takes effect at once.
    - name: Add lines to pg_hba in the given order
      ansible.builtin.include_tasks: run.yml
      vars:
        matriarch_stock: hostssl all all all scram-sha-256
        matriarch_later: "{{ matriarch_hba[item + 1 :] + ([] if matriarch_stock.split() in matriarch_hba | map('split') else [matriarch_stock]) }}"
        matriarch_next: "{{ (matriarch_later | map('split') | select('in', matriarch_present) | map('join', ' ') | list)[:1] }}"
        matriarch_words: "{{ ['hba', 'add', matriarch_hba[item], '--force'] + (['--before'] + matriarch_next if matriarch_next else []) }}"
      loop: "{{ range(matriarch_hba | length) | list }}"

    - name: Remove lines from pg_hba
      ansible.builtin.include_tasks: run.yml
      vars:
        matriarch_words: [hba, remove, "{{ matriarch_hba_absent[item] }}", --force]
        matriarch_done_if: there is no such line
      loop: "{{ range(matriarch_hba_absent | length) | list }}"

    - name: Create users and databases
      ansible.builtin.include_tasks: users.yml
      when: (matriarch_users + matriarch_databases) | length > 0

    - name: Set up backups
      ansible.builtin.include_tasks: run.yml
      vars:
        matriarch_words: >-
          {{ ['backup', 'setup', '--force', '--repo', matriarch_backup_repo]
             + matriarch_backup_options.items() | map('join', '=') | map('regex_replace', '^', '--option=') | list }}
        matriarch_secrets: "{{ matriarch_backup_environment }}"
      when: matriarch_backup_repo | length > 0
