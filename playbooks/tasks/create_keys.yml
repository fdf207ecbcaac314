- name: Create the CA
  ansible.builtin.import_role:
    name: pki
    tasks_from: ca
  run_once: true

- name: Create the edges' key for ACME
  ansible.builtin.include_role:
    name: acme
    tasks_from: key
    apply:
      run_once: true
      tags: [pki]
  when: acme_names | length > 0
