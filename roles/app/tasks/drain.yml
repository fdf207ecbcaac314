# Like stop.yml, but no request fails: each instance reports not ready, serves until the edge notices, and finishes its
# requests.
- name: Stop the containers gracefully
  ansible.builtin.command:
    argv: "{{ ['docker', 'compose', 'stop'] + (app_only or __app_services) }}"
    chdir: /opt/holdfast
  changed_when: true
