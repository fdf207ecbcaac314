# Runs before containers are replaced, so that a run that fails halfway leaves the previous images protected too.
- name: Protect the rollback images from docker image prune
  ansible.builtin.script:
    cmd: >-
      tag.sh
      {{ docker_engine_kept_images | map('dict2items') | flatten | map(attribute='value') | map('quote') | join(' ') }}
  changed_when: false
  when: not ansible_check_mode
