- name: Write the secrets, and remove those that are no longer set
  host_files:
    owner: root
    group: root
    files:
      - directory: /etc/holdfast/app/secrets
        owner: "10001"
        mode: "0500"
      - dest: "/etc/holdfast/app/secrets/{{ item.name }}"
        content: "{{ item.content }}"
        owner: "10001"
        mode: "0400"
        secret: true
        loop: "{{ (__app_secrets + [__app_monitors]) | rejectattr('content', 'eq', '') }}"
      - absent: "/etc/holdfast/app/secrets/{{ item.name }}"
        loop: "{{ (__app_secrets + [__app_monitors]) | selectattr('content', 'eq', '') }}"

- name: Update the token file
  ansible.builtin.import_tasks: token_file.yml

- name: Write the Compose file and the host's command
  ansible.builtin.import_tasks: files.yml
