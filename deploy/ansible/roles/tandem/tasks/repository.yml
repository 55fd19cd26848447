---
- name: Create the folder for apt's keys
  ansible.builtin.file:
    path: /etc/apt/keyrings
    state: directory
    mode: "0755"

- name: Install the repository's key
  ansible.builtin.copy:
    src: "{{ tandem_repository_key }}"
    dest: /etc/apt/keyrings/tandem.gpg
    mode: "0644"

- name: Install the repository's source line
  ansible.builtin.copy:
    content: |
      deb [signed-by=/etc/apt/keyrings/tandem.gpg] {{ tandem_repository }} stable main
    dest: /etc/apt/sources.list.d/tandem.list
    mode: "0644"
