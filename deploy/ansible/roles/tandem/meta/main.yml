---
galaxy_info:
  role_name: tandem
  namespace: tandem
  author: The Tandem authors
  description: Installs Tandem from an apt repository, forms the cluster, and upgrades it with drains
  license: MIT OR Apache-2.0
  min_ansible_version: "2.14"
  platforms:
    - name: Debian
      versions: [all]
dependencies: []
