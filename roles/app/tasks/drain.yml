# As stop, and no request fails: each instance says that it is not ready, serves on until the edge has noticed, and ends what it has begun.
- name: Stop the containers gracefully
  ansible.builtin.command:
    argv: "{{ ['docker', 'compose', 'stop'] + (app_only or __app_services) }}"
    chdir: /opt/holdfast
  changed_when: true
