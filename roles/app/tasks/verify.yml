# Verifies that each instance runs the expected version, is healthy, has logged no error since startup, and counts its
# requests.
- name: Read the containers' versions and status
  ansible.builtin.command: >-
    docker ps --all --filter name=^app_ --format {% raw %}'{{.Names}} {{.Label "io.holdfast.version"}}
    {{.Status}}'{% endraw %}
  register: __app_containers
  changed_when: false
  check_mode: false

- name: Search the containers' logs for errors
  ansible.builtin.shell:
    executable: /bin/bash
    cmd: >-
      set -o pipefail; for name in {{ __app_services | join(' ') }}; do
      docker logs --since "$(docker inspect --format {% raw %}'{{.State.StartedAt}}'{% endraw %} $name)" $name 2>&1
      | sed -En '/"level": ?"(ERROR|CRITICAL)"/p' | tail -n 1 | cut -c 1-300 | sed "s/^/$name: /"; done
  register: __app_errors
  changed_when: false
  check_mode: false

- name: Read each instance's metrics
  ansible.builtin.command:
    argv:
      - docker
      - exec
      - "{{ item }}"
      - bash
      - -c
      - exec 3<>/dev/tcp/127.0.0.1/8000 && printf 'GET /metrics HTTP/1.0\r\n\r\n' >&3 && timeout 5 cat <&3
  loop: "{{ __app_services | select('match', 'app_(cp|ap)_') | list }}"
  register: __app_counted
  changed_when: false
  check_mode: false

- name: Assert that the instances are healthy and on the expected version
  ansible.builtin.assert:
    that: __app_faults | length == 0
    fail_msg: "Verification failed on {{ inventory_hostname }}: {{ __app_faults | join('; ') }}."
    quiet: true
  vars:
    __app_logged_errors: "{{ __app_errors.stdout_lines | map('regex_replace', '^', 'error logged by ') }}"
    __app_missing_metrics: >-
      {{ __app_counted.results | rejectattr('stdout', 'search', 'app_requests_total[{]') | map(attribute='item')
         | map('regex_replace', '$', ' has no metric app_requests_total') }}
    __app_faults: >-
      {{ __app_containers.stdout_lines | instance_problems(__app_services, app_host_version.wanted.version)
         + __app_logged_errors + __app_missing_metrics }}
