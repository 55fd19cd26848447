---
- name: Refuse a downgrade
  ansible.builtin.command:
    argv: [dpkg, --compare-versions, "{{ tandem_installed.stdout.partition(' ')[2] }}", le, "{{ tandem_version }}"]
  check_mode: false
  changed_when: false

- name: Download the package before the drain
  ansible.builtin.command:
    argv: "{{ ['apt-get', '--quiet', '--yes'] + item }}"
  loop:
    - [update]
    - [install, --download-only, "tandem={{ tandem_version }}"]
  changed_when: true

- name: Find the cluster's API
  ansible.builtin.import_tasks: api.yml

- name: Read this node's configuration
  ansible.builtin.slurp:
    src: /etc/tandem/tandem.toml
  register: tandem_config

- name: Find this node's name
  vars:
    tandem_pattern: '(?ms)^\[node\].*?^name\s*=\s*.([a-z0-9-]+)'
  ansible.builtin.set_fact:
    tandem_node: "{{ tandem_config.content | b64decode | regex_findall(tandem_pattern) | first }}"

# This node may be draining already, after an interrupted run.
- name: Check that all other nodes are up, and that the cluster survives this one's restart
  ansible.builtin.command: tandem cluster status --api {{ tandem_api | quote }} --output json
  delegate_to: "{{ tandem_admins[0] }}"
  register: tandem_status
  until:
    - tandem_status.rc == 0
    - (tandem_status.stdout | from_json).nodes | rejectattr('name', '==', tandem_node)
      | rejectattr('state', '==', 'up') | length == 0
    - (tandem_status.stdout | from_json).survives.any_one_node or tandem_allow_outage | bool
  retries: 5
  delay: 2
  check_mode: false
  changed_when: false

- name: Drain the node, and install the package, which restarts it
  when: not ansible_check_mode
  vars:
    tandem_full_nodes: "{{ (tandem_status.stdout | from_json).nodes | selectattr('role', '==', 'full')
      | map(attribute='name') }}"
  block:
    # Ringing calls cannot move, so a drain may need another try.
    - name: Move the node's calls to the others
      ansible.builtin.command: tandem node drain {{ tandem_node }} --reason upgrade --api {{ tandem_api | quote }}
      delegate_to: "{{ tandem_admins[0] }}"
      register: tandem_drain
      until: tandem_drain.rc == 0
      retries: 2
      delay: 2
      changed_when: true
      when: tandem_node in tandem_full_nodes and tandem_full_nodes | length > 1

    - name: Install the package
      ansible.builtin.apt:
        name: tandem={{ tandem_version }}
  rescue:
    - name: Return the node to service
      ansible.builtin.command: tandem node undrain {{ tandem_node }} --api {{ tandem_api | quote }}
      delegate_to: "{{ tandem_admins[0] }}"
      changed_when: true

    - name: Stop the upgrade
      ansible.builtin.fail:
        msg: "{{ tandem_node }} was not upgraded, and takes calls again."

- name: Wait until the node is up again
  ansible.builtin.command: tandem cluster status --api {{ tandem_api | quote }} --output json
  delegate_to: "{{ tandem_admins[0] }}"
  register: tandem_after
  until:
    - tandem_after.rc == 0
    - (tandem_after.stdout | from_json).nodes | rejectattr('state', '==', 'up') | length == 0
  retries: 150
  delay: 2
  changed_when: false

- name: Check that all nodes have the same state
  ansible.builtin.command: tandem cluster hash --api {{ tandem_api | quote }}
  delegate_to: "{{ tandem_admins[0] }}"
  changed_when: false
