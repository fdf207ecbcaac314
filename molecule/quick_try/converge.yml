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
          tar -C {{ project | quote }} --exclude=__pycache__ --exclude=.secrets --exclude=.env -czf {{ archive }} app roles/redis_node && echo {{ archive }}

    - name: Write the extra CA certificates
      ansible.builtin.copy:
        src: "{{ extra_ca_certificates }}"
        dest: /srv/try/extra_ca.pem
        mode: "0644"
      when: extra_ca_certificates != ''

    - name: Try to start with the placeholders of .env.example
      ansible.builtin.shell: cp .env.example .env && sh compose/make-secrets.sh
      args:
        chdir: /srv/try/app
      register: placeholders
      changed_when: true
      failed_when: placeholders.rc == 0 or 'SECRET_KEY' not in placeholders.stderr

    - name: Fill in .env as the README says
      ansible.builtin.shell: |
        set -euo pipefail
        cp .env.example .env
        for name in SECRET_KEY REDIS_PASSWORD READ_TOKEN WRITE_TOKEN ADMIN_TOKEN; do
          sed -i "s|^$name=.*|$name=$(python3 -c 'import secrets; print(secrets.token_hex(32))')|" .env
        done
        if [ -f ../extra_ca.pem ]; then sed -i 's|^EXTRA_CA_FILE=.*|EXTRA_CA_FILE=/srv/try/extra_ca.pem|' .env; fi
        sh compose/make-secrets.sh
      args:
        chdir: /srv/try/app
        executable: /bin/bash
      changed_when: true

    - name: Build the images
      # The lab's hosts are containers, whose nested networks do not reach a name server; hence the host's network.
      ansible.builtin.shell: |
        set -eu
        docker build --quiet --network host --secret id=extra_ca,src="$(sed -n 's/^EXTRA_CA_FILE=//p' .env)" --tag holdfast-app:try .
        docker build --quiet --network host --tag holdfast-redis-node:try ../roles/redis_node/files/image
      args:
        chdir: /srv/try/app
      changed_when: true

    - name: Start the containers
      ansible.builtin.command: docker compose up --detach --no-build --wait --wait-timeout 120
      args:
        chdir: /srv/try/app
      changed_when: true
