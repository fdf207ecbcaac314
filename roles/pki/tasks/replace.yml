- name: Install the renewal programs
  ansible.builtin.import_tasks: install.yml

- name: Create keys and certificates
  ansible.builtin.import_tasks: certificates.yml

# A node that cannot reload needs a restart, which is left to role redis_node.
- name: Load the certificates
  ansible.builtin.command: /usr/local/lib/holdfast/holdfast-certificates-load
  register: __pki_loaded
  changed_when: "'Reloaded' in __pki_loaded.stdout"
  failed_when: __pki_loaded.rc not in [0, 1]
