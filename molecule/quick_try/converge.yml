---
- name: Run the Compose quick start on the operations host
  hosts: operations
  gather_facts: false
  become: true
  tasks:
    - name: Install curl for the README's commands
      ansible.builtin.apt:
        name: curl
        install_recommends: false

    - name: Create the directory
      ansible.builtin.file:
        path: /srv/try
        state: directory
        mode: "0755"

    - name: Copy the required source files
      ansible.builtin.unarchive:
        src: "{{ lookup('ansible.builtin.pipe', pack) }}"
        dest: /srv/try
      vars:
        project: "{{ lookup('ansible.builtin.env', 'MOLECULE_PROJECT_DIRECTORY') }}"
        archive: /tmp/holdfast-try.tar.gz
        pack: >-
          tar -C {{ project | quote }} --exclude=__pycache__ --exclude=.secrets --exclude=.env -czf {{ archive }}
          app bin/quickstart roles/redis_node && echo {{ archive }}

    - name: Write the extra CA certificates
      ansible.builtin.copy:
        src: "{{ extra_ca_certificates }}"
        dest: /srv/try/extra_ca.pem
        mode: "0644"
      when: extra_ca_certificates != ''

    - name: Run the README's command
      ansible.builtin.command: bin/quickstart
      args:
        chdir: /srv/try
      environment:
        BUILD_NETWORK: host  # DNS does not work from Docker networks nested in a lab host
        EXTRA_CA_FILE: "{{ '/srv/try/extra_ca.pem' if extra_ca_certificates != '' else '/dev/null' }}"
      changed_when: true
