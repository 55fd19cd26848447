---
tandem:
  hosts:
    n1.example.net: {tandem_site: east}
    n2.example.net: {tandem_site: west}
    n3.example.net: {tandem_site: north, tandem_role: witness}
  vars:
    tandem_repository: https://packages.example.net/tandem
    tandem_repository_key: "{{ inventory_dir }}/tandem.gpg"
    tandem_version: 1.1.0
    tandem_dns_name: "{{ inventory_hostname }}"
    tandem_acme: true
    tandem_email: ops@example.net
