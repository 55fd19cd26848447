---
# docs/guide/ansible.md describes each variable. These three are required:
tandem_repository: ""
tandem_repository_key: ""
tandem_version: ""

tandem_group: tandem
tandem_data: /var/lib/tandem/data
tandem_allow_outage: false

# These apply once, when a machine becomes a node. For an empty one, `tandem setup` takes its proposal.
tandem_role: full
tandem_name: ""
tandem_site: ""
tandem_addresses: []
tandem_public_address: ""
tandem_cluster_address: ""
tandem_dns_name: ""
tandem_acme: false
tandem_acme_directory: ""
tandem_email: ""
