# For roles that recreate containers. A killed run may leave Compose running, and a container with a temporary name (<12
# hex digits>_<name>) that makes the next Compose run fail. That container never ran and is safe to remove: the original
# still exists, or will be recreated.
- name: Wait for an interrupted run's Compose process
  ansible.builtin.command: pgrep --full 'docker-compose compose .* up '
  register: __docker_engine_compose_running
  changed_when: false
  failed_when: __docker_engine_compose_running.rc not in [0, 1]
  until: __docker_engine_compose_running.rc == 1
  retries: 90
  delay: 1

- name: List temporary containers left by an interrupted run
  ansible.builtin.command: >-
    docker ps --all --quiet --filter status=created --filter label=com.docker.compose.project=holdfast
    --filter name=^[0-9a-f]{12}_
  register: __docker_engine_left
  changed_when: false

- name: Remove the temporary containers
  ansible.builtin.command: docker rm {{ __docker_engine_left.stdout_lines | join(' ') }}
  changed_when: true
  when: __docker_engine_left.stdout != ''
