- name: Create the witness's directories
  ansible.builtin.file:
    path: "{{ item.path }}"
    state: directory
    owner: "{{ item.owner }}"
    group: root
    mode: "{{ item.mode }}"
  loop:
    - {path: "{{ witness_data_directory | dirname }}", owner: root, mode: a+x}
    - {path: "{{ witness_data_directory }}", owner: "10002", mode: "0700"}
    # The witness's files are under /etc/holdfast/redis, so that its renewed certificates are loaded in the same way as
    # a node's.
    - {path: /etc/holdfast/redis/witness, owner: root, mode: "0755"}
    - {path: /etc/holdfast/redis/witness/tls, owner: root, mode: "0755"}
    - {path: /etc/holdfast/redis/witness/secrets, owner: "10002", mode: "0500"}
  loop_control:
    label: "{{ item.path }}"
  register: __witness_directories

- name: Configure and start the witness
  when: not (ansible_check_mode and (__witness_directories is changed or witness_image == ''))
  block:
    - name: Write the witness's configuration
      ansible.builtin.copy:
        content: "{{ item.content }}"
        dest: "/etc/holdfast/redis/witness/{{ item.name }}"
        owner: "10002"
        group: root
        mode: "0400"
      loop:
        - {name: redis.conf, content: "{{ lookup('rendered', 'redis.conf.j2') }}"}
        - {name: users.acl, content: "{{ lookup('rendered', 'users.acl.j2') }}"}
        - {name: secrets/operator_password, content: "{{ witness_operator_password }}"}
      diff: false
      no_log: true

    - name: Write the witness's Compose file
      ansible.builtin.template:
        src: witness.yaml.j2
        dest: /opt/holdfast/witness.yaml
        owner: root
        group: root
        mode: "0644"

    - name: Start the witness and wait until it is healthy
      host_containers:
        services: [witness]
        pull: missing
        wait: true
        wait_timeout: 60

    - name: Load a new certificate or CA
      ansible.builtin.command:
        cmd: /usr/local/lib/holdfast/holdfast-certificates-load --restart redis_node
        removes: /usr/local/lib/holdfast/holdfast-certificates-load
      register: __witness_tls
      changed_when: "'Reloaded' in __witness_tls.stdout"
      when: not ansible_check_mode
