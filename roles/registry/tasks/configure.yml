- name: Write the registry's certificate, key and configuration
  host_files:
    owner: root
    group: root
    files:
      - dest: "/etc/docker/registry/{{ item }}"
        remote_src: "/etc/holdfast/tls/registry/{{ item }}"
        owner: docker-registry
        mode: "0400"
        loop: [tls.crt, tls.key]
      - dest: /etc/docker/registry/config.yml
        template: config.yml.j2
        mode: "0644"
  when: not (ansible_check_mode and __registry_packages is changed)
  notify: Restart the registry

- name: Check whether the password file exists
  ansible.builtin.stat:
    path: /etc/docker/registry/htpasswd
    get_checksum: false
  register: __registry_file

# For an unknown user, htpasswd exits without reading the password, so cat drains stdin to prevent a broken pipe.
- name: Verify the stored password hash
  ansible.builtin.shell:
    cmd: >-
      htpasswd -v -i /etc/docker/registry/htpasswd {{ registry_username | quote }}; known=$?; cat > /dev/null;
      exit $known
    stdin: "{{ registry_password }}"
  register: __registry_known
  changed_when: false
  failed_when: false  # on any failure the next task rewrites the hash, which also surfaces htpasswd errors
  check_mode: false
  no_log: true
  when: __registry_file.stat.exists

- name: Write the password hash
  ansible.builtin.command: htpasswd -c -B -i /etc/docker/registry/htpasswd {{ registry_username | quote }}
  args:
    stdin: "{{ registry_password }}"
  register: __registry_hashed
  changed_when: __registry_hashed.rc == 0
  failed_when: __registry_hashed.rc is not defined  # the next task reports an error, which no_log would hide
  no_log: true
  when: __registry_known.rc | default(1) != 0
  notify: Restart the registry

- name: Report why htpasswd failed
  ansible.builtin.fail:
    msg: >-
      htpasswd could not write the registry's password:
      {{ __registry_hashed.stderr | default('', true) or __registry_hashed.msg }}
  when: __registry_hashed.rc | default(0) != 0

- name: Set the password file's permissions
  ansible.builtin.file:
    path: /etc/docker/registry/htpasswd
    owner: docker-registry
    group: root
    mode: "0400"
  when: not (ansible_check_mode and __registry_known is skipped)
