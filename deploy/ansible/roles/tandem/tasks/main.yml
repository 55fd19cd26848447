---
- name: Check the play and the variables
  ansible.builtin.assert:
    quiet: true
    that:
      - ansible_play_batch | length == 1
      - inventory_hostname in groups[tandem_group] | default([])
      - tandem_repository | length > 0
      - tandem_repository_key | length > 0
      - tandem_version | string | length > 0
      - tandem_role in ["full", "non-voting", "witness"]
    fail_msg: >-
      The role needs `serial: 1`, all nodes in the group {{ tandem_group }}, tandem_repository, tandem_repository_key,
      tandem_version, and a tandem_role of full, non-voting or witness.

- name: Find the cluster
  ansible.builtin.import_tasks: cluster.yml

- name: Add the repository
  ansible.builtin.import_tasks: repository.yml

- name: Read the installed version
  ansible.builtin.command:
    argv: [dpkg-query, --show, "--showformat=${db:Status-Status} ${Version}", tandem]
  register: tandem_installed
  check_mode: false
  changed_when: false
  failed_when: tandem_installed.rc > 1

- name: Upgrade the node
  ansible.builtin.include_tasks: upgrade.yml
  when:
    - inventory_hostname in tandem_members
    - tandem_installed.stdout != "installed " ~ tandem_version

- name: Make the machine a node
  ansible.builtin.include_tasks: setup.yml
  when: inventory_hostname not in tandem_members

- name: Keep the node running
  ansible.builtin.systemd:
    name: tandem
    enabled: true
    state: started
  when: inventory_hostname in tandem_members
