---
# Looks at the whole group, so that a run with --limit never starts a second cluster.
- name: Look for a node and an operator token on each machine
  ansible.builtin.command:
    argv: [find, "{{ tandem_identity }}", /root/.config/tandem/token, -printf, '%f\n']
  vars:
    tandem_identity: "{{ hostvars[item].tandem_data | default(tandem_data) }}/identity.json"
  delegate_to: "{{ item }}"
  loop: "{{ groups[tandem_group] }}"
  register: tandem_found
  check_mode: false
  changed_when: false
  failed_when: tandem_found.rc | default(2) > 1

- name: List the members, and those that have a token
  vars:
    tandem_with_node: "{{ tandem_found.results | selectattr('stdout_lines', 'contains', 'identity.json') }}"
  ansible.builtin.set_fact:
    tandem_members: "{{ tandem_with_node | map(attribute='item') }}"
    tandem_admins: "{{ tandem_with_node | selectattr('stdout_lines', 'contains', 'token') | map(attribute='item') }}"
