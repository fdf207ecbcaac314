- name: Write the service's files
  host_files:
    owner: root
    group: root
    files:
      - dest: /usr/local/sbin/holdfast
        src: holdfast
        mode: "0755"
      # The names that `holdfast health` puts into suggested commands.
      - dest: /etc/holdfast/deployment.json
        content: >-
          {{ {'command': app_playbook_command, 'host': inventory_hostname, 'names': __app_host_names}
          | combine(__app_access) | to_json }}
        mode: "0644"
        when: __app_kept_hash is undefined
      # For the records of automatic failovers.
      - directory: /var/lib/holdfast-failover
        owner: "10002"
        mode: "0755"
        when: app_witness != ''
      # For the instances' Unix sockets. The group is the edge's. Not under /run, where Docker would recreate it for
      # root after a reboot.
      - directory: /var/lib/holdfast-sockets
        owner: "10001"
        group: "10003"
        mode: "0750"
      - dest: /opt/holdfast/app.yaml
        template: app.yaml.j2
        mode: "0644"
        when: not ansible_check_mode or app_image != ''
  vars:
    __app_host_names: "{{ (app_nodes + app_peer_nodes) | items2dict(key_name='address', value_name='host') }}"
    __app_access: "{{ {'access': app_node_access} if app_node_access else {} }}"
