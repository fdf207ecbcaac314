- name: Write the edge's directories and Compose file
  host_files:
    owner: root
    group: root
    files:
      - directory: "/etc/holdfast/edge/{{ item }}"
        mode: "0755"
        loop: "{{ ['tls'] + (['public'] if edge_acme_names else []) }}"
      - dest: /opt/holdfast/edge.yaml
        template: edge.yaml.j2
        mode: "0644"
        when: not ansible_check_mode or edge_image != ''

- name: Install the custom certificate and key
  ansible.builtin.import_tasks: given_certificate.yml

- name: Install the script that hands a slow zone's requests over
  ansible.builtin.copy:
    src: handover.lua
    dest: /etc/holdfast/edge/handover.lua
    owner: root
    group: root
    mode: "0644"
  when: edge_peers | length > 0
  notify: Reload the edge

- name: Validate and write HAProxy's configuration
  ansible.builtin.template:
    src: haproxy.cfg.j2
    dest: /etc/holdfast/edge/haproxy.cfg
    owner: root
    group: root
    mode: "0644"
    validate: >-
      docker run --rm --user 0 --network none --volume %s:/candidate.cfg:ro --volume /etc/holdfast/edge:/etc/haproxy:ro
      --read-only --cap-drop ALL --cap-add DAC_OVERRIDE --cpus 1 --memory 256m --pids-limit 64 --security-opt
      no-new-privileges --volume /etc/holdfast/tls/edge:/etc/haproxy/tls:ro {{ edge_image }} -c -f /candidate.cfg
  when: not ansible_check_mode or edge_image != ''
  notify: Reload the edge
