---
- name: Check that the cluster starts with a full node
  ansible.builtin.assert:
    quiet: true
    that: tandem_members | length > 0 or (tandem_role == "full" and inventory_hostname == groups[tandem_group][0])
    fail_msg: No machine is a node yet. The first of the group starts the cluster, and must be a full node.

- name: Install the package
  ansible.builtin.apt:
    name: tandem={{ tandem_version }}
    update_cache: true
  when: not ansible_check_mode

- name: Find the cluster's API
  ansible.builtin.include_tasks: api.yml
  when: tandem_members | length > 0

- name: Create a join token
  when: tandem_members | length > 0 and not ansible_check_mode
  block:
    - name: Ask a member for the token
      vars:
        tandem_flags: {full: "", non-voting: --non-voting, witness: --role witness}
      ansible.builtin.command: tandem cluster invite --api {{ tandem_api | quote }} {{ tandem_flags[tandem_role] }}
      delegate_to: "{{ tandem_admins[0] }}"
      register: tandem_invitation
      changed_when: true
      failed_when: false
      no_log: true

    - name: Check that the member gave one
      ansible.builtin.assert:
        quiet: true
        that: tandem_invitation.rc == 0
        fail_msg: "{{ tandem_invitation.stderr | default('the command did not run') }}"

# The join token goes by standard input, and no_log keeps it out of the logs. The next tasks show the output.
- name: Run tandem setup
  vars:
    tandem_values:
      --name: "{{ tandem_name }}"
      --site: "{{ tandem_site }}"
      --address: "{{ tandem_addresses | join(',') }}"
      --public-address: "{{ tandem_public_address }}"
      --cluster-address: "{{ tandem_cluster_address }}"
      --dns-name: "{{ tandem_dns_name }}"
      --acme-directory: "{{ tandem_acme_directory }}"
      --email: "{{ tandem_email }}"
    tandem_switches:
      - "{{ '--join' if tandem_members else '--new' }}"
      - "{{ '--acme' if tandem_acme | bool else '' }}"
      - "{{ '--witness' if tandem_role == 'witness' else '' }}"
    tandem_options: "{{ tandem_values.items() | selectattr('1') | map('join', '=') }}"
  ansible.builtin.command:
    argv: "{{ ['tandem', 'setup', '--yes'] + tandem_switches | select | list + tandem_options }}"
    stdin: "{{ tandem_invitation.stdout | default('') }}"
  register: tandem_setup
  changed_when: true
  failed_when: false
  no_log: true

- name: Show what tandem setup said
  ansible.builtin.debug:
    msg: "{{ tandem_setup.stderr_lines | default([]) + tandem_setup.stdout_lines | default([]) }}"
  failed_when: tandem_setup.rc != 0
  when: not ansible_check_mode
