# Like main.yml, but leaves the secrets and tokens as they are. Run layout.yml first, and set its variables.
- name: Install the image
  ansible.builtin.import_tasks: install.yml

- name: Write the Compose file
  ansible.builtin.import_tasks: files.yml
  vars:
    __app_kept_hash: "{{ app_layout.secrets_hash }}"

- name: Start the service
  ansible.builtin.import_tasks: run.yml
