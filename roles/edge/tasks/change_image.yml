# Like main.yml, but keeps the deployed configuration.
- name: Install the image
  ansible.builtin.import_tasks: install.yml

- name: Set the image in the Compose file
  ansible.builtin.lineinfile:
    path: /opt/holdfast/edge.yaml
    regexp: "^    image: "
    line: "    image: {{ edge_image }}"
    backrefs: true

- name: Start the edge
  ansible.builtin.import_tasks: run.yml
