# For roles that replace containers. A run that was killed may leave its Compose at work, and a new container that has not got its name yet
# (<12 hexadecimal digits>_<name>), at which the next Compose fails. It never ran: the one that it was to replace is still there, or is made anew.
- name: Wait for an interrupted run's Compose process
  ansible.builtin.command: pgrep --full 'docker-compose compose .* up '
  register: __docker_engine_at_work
  changed_when: false
  failed_when: __docker_engine_at_work.rc not in [0, 1]
  until: __docker_engine_at_work.rc == 1
  retries: 90
  delay: 1

- name: List temporary containers left by an interrupted run
  ansible.builtin.command: docker ps --all --quiet --filter status=created --filter label=com.docker.compose.project=holdfast --filter name=^[0-9a-f]{12}_
  register: __docker_engine_left
  changed_when: false

- name: Remove the temporary containers
  ansible.builtin.command: docker rm {{ __docker_engine_left.stdout_lines | join(' ') }}
  changed_when: true
  when: __docker_engine_left.stdout != ''
