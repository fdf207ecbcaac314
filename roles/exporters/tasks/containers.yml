- name: Assert that the images are pinned by digest
  ansible.builtin.assert:
    that: exporters_image is search('@sha256:') and exporters_nodes_image is search('@sha256:')
    fail_msg: >-
      exporters_image or exporters_nodes_image has no digest. Run playbooks/images.yml, which builds the images and
      records their digests.
    quiet: true
  when: not ansible_check_mode

- name: Write the Redis exporter's password and the Compose file
  host_files:
    owner: root
    group: root
    files:
      - dest: /etc/holdfast/exporters/nodes/passwords.json
        content: "{{ __exporters_passwords | to_json }}"
        owner: "10002"
        mode: "0400"
        secret: true
      - dest: /opt/holdfast/exporters.yaml
        template: exporters.yaml.j2
        mode: "0644"
        when: not ansible_check_mode or exporters_image != ''

- name: Validate and write the metrics proxy's configuration
  ansible.builtin.template:
    src: haproxy.cfg.j2
    dest: /etc/holdfast/exporters/containers/haproxy.cfg
    owner: root
    group: root
    mode: "0644"
    validate: >-
      docker run --rm --user 0 --network none --volume %s:/candidate.cfg:ro
      --volume /etc/holdfast/tls/monitoring:/etc/haproxy/tls:ro --read-only --cap-drop ALL --cap-add DAC_OVERRIDE
      --cpus 1 --memory 256m --pids-limit 64 --security-opt no-new-privileges {{ exporters_image }} -c -f /candidate.cfg
  when: not ansible_check_mode or exporters_image != ''
  notify: Reload the containers exporter

- name: Start the exporter containers and wait until they are healthy
  host_containers:
    services: [metrics, node_metrics]
    wait: true
    wait_timeout: 60
  when: not ansible_check_mode or exporters_image != ''
