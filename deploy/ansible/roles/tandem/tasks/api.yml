---
# The `tandem` commands run on a member that has the operator token, which therefore never leaves that machine.
- name: Check that a member has an operator token
  ansible.builtin.assert:
    quiet: true
    that: tandem_admins | length > 0
    fail_msg: Put an operator token into /root/.config/tandem/token on one of {{ tandem_members | join(', ') }}.

- name: Read that member's configuration
  ansible.builtin.slurp:
    src: /etc/tandem/tandem.toml
  delegate_to: "{{ tandem_admins[0] }}"
  register: tandem_admin_config

- name: Find its API
  vars:
    tandem_pattern: '(?ms)^\[api\](?:(?!^\[).)*?^listen\s*=\s*.([0-9a-fA-F.:\[\]]+)'
    tandem_listen: "{{ tandem_admin_config.content | b64decode | regex_findall(tandem_pattern) + ['127.0.0.1:8080'] }}"
  ansible.builtin.set_fact:
    tandem_api: "http://{{ tandem_listen[0] | regex_replace('^(0[.]0[.]0[.]0|.::.):', '127.0.0.1:') }}"
