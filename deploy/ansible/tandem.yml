---
# Installs, joins or upgrades the machines of the group `tandem`. See docs/guide/ansible.md.
- name: Install or upgrade Tandem, one machine at a time
  hosts: tandem
  become: true
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  roles:
    - tandem
