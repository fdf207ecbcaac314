# A switchover worker can keep running for up to 90 seconds after its runbook has ended.
- name: Wait for the switchover worker to end, and remove its container
  ansible.builtin.shell: >-
    for id in $(docker ps --all --quiet --filter name=^switchover$); do timeout 90 docker wait $id; docker rm
    --force $id || exit; done
  register: __region_worker_removed
  changed_when: __region_worker_removed.stdout != ''
