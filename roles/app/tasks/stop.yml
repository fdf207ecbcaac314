# Stops the zone's app containers. They stay stopped, even across a reboot, until start.yml.
- name: Stop the service
  ansible.builtin.command:
    argv: "{{ ['timeout', '40', 'docker', 'compose', 'stop', '--timeout', '2'] + __app_services }}"
    chdir: /opt/holdfast
  changed_when: true
