# Query each instance directly: its container can be healthy while it rejects clients, and the edge would route around
# it. In a standby region, rejecting clients counts as ready.
- name: Wait for each instance to be ready
  ansible.builtin.command:
    argv:
      - docker
      - exec
      - "{{ item }}"
      - bash
      - -c
      - exec 3<>/dev/tcp/127.0.0.1/8000 && printf 'GET /health HTTP/1.0\r\n\r\n' >&3 && timeout 5 cat <&3
  loop: "{{ (app_only or __app_services) | select('match', 'app_(cp|ap)_') | list }}"
  register: __app_ready
  changed_when: false
  failed_when: false  # the next task reports each response
  until: __app_ready.stdout | default('') is search(__app_ready_pattern)
  retries: 30
  delay: 1

- name: Assert that each instance is ready
  ansible.builtin.assert:
    that: >-
      __app_ready.results | map(attribute='stdout', default='') | reject('search', __app_ready_pattern) | length == 0
    fail_msg: >-
      Readiness check failed on {{ inventory_hostname }}. {% for result in __app_ready.results if result.stdout
      | default('') is not search(__app_ready_pattern) -%} {{ result.item }} is running but not ready and returned:
      {{ result.stdout_lines | default([]) | last | default('nothing', true) | truncate(200) }}. {% endfor %}
    quiet: true
