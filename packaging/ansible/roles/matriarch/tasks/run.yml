---
# Runs `matriarch WORDS --json`, and leaves its document in matriarch_document.
#   matriarch_words      the command
#   matriarch_secrets    its environment. It goes by stdin: Ansible's own shows in `ps` and with -vvv
#   matriarch_on         another host than this one
#   matriarch_done_if    a part of an error which means that nothing is left to do
#   matriarch_retries    how often it is repeated after an error, 5 s apart
- name: Run matriarch {{ matriarch_words[0] }}
  ansible.builtin.command:
    argv: "{{ ['sh', '-ac', 'eval \"$(cat)\"; exec matriarch \"$@\" --json', 'sh'] + matriarch_words | map('string') | list }}"
    stdin: |
      {% for name, value in (matriarch_secrets | default({})).items() %}
      {{ name }}={{ value | string | quote }}
      {% endfor %}
  delegate_to: "{{ matriarch_on | default(inventory_hostname) }}"
  register: matriarch_ran
  until: matriarch_ran.rc == 0 or matriarch_ran.attempts | default(1) > matriarch_retries | default(0) | int
  retries: "{{ matriarch_retries | default(0) | int + 1 }}"
  delay: 5
  changed_when: matriarch_ran.rc == 0 and (matriarch_ran.stdout | from_json).changed | default(false)
  failed_when: false
  no_log: true

# Matriarch keeps secrets out of its messages.
- name: Report the command's error
  ansible.builtin.fail:
    msg: "matriarch {{ matriarch_words[0] }}: {{ matriarch_ran.stderr | default('the command could not be run') }}"
  when:
    - matriarch_ran.rc | default(1) != 0
    - matriarch_done_if is not defined or matriarch_done_if not in matriarch_ran.stderr | default('')

- name: Save the command's JSON output
  ansible.builtin.set_fact:
    matriarch_document: "{{ matriarch_ran.stdout | from_json }}"
  no_log: true
