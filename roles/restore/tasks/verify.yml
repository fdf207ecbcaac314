# Verifies that the nodes vote, have as many keys as their peers, and that no other container was stopped. Needs
# find.yml or undo_find.yml in the same play.
- name: Wait for the nodes to become members
  holdfast_command:
    argv: [region, status]
  register: __restore_status
  changed_when: false
  until: >-
    (__restore_status.stdout | from_json).nodes | dict2items | selectattr('key', 'in', restore_nodes)
    | map(attribute='value.state') | unique == ['member']
  retries: 10
  delay: 1

- name: Check that the membership epochs match
  ansible.builtin.assert:
    that: __restore_epochs | unique | length == 1
    fail_msg: >-
      The reachable nodes have different membership epochs: {{ __restore_epochs | join(', ') }}.
      Find the lowest with `holdfast region status` and repair that node.
    quiet: true
  vars:
    __restore_epochs: >-
      {{ (__restore_status.stdout | from_json).nodes.values() | selectattr('state', 'defined')
      | selectattr('state', 'eq', 'member')
         | map(attribute='membership_epoch') | list }}

# Count the peers first, so that new keys cannot make this node seem behind. Retry, because deleted keys may be
# collected in between.
- name: Check that the nodes have as many keys as their peers
  ansible.builtin.shell:
    cmd: |
      set -euo pipefail
      count() {
        local cursor=0 total=0 page
        while page=$(docker exec {{ item
           | quote }} redis-cli "$@" -e --raw scan "$cursor" match '[ca]p:*' count 10000); do
          read -r cursor <<< "$page"
          total=$((total + $(grep -c '^[ca]p:' <<< "$page" || true)))
          if [ "$cursor" = 0 ]; then echo "$total"; return; fi
        done
        return 1
      }
      most=0 report=
      set -- {{ restore_peers | map(attribute='name')
         | zip(restore_peers | map(attribute='address'), restore_peers | map(attribute='port'))
                | flatten | map('quote') | join(' ') }}
      while [ $# -gt 0 ]; do
        keys=$(count -h "$2" -p "$3") || keys=0
        most=$((keys > most ? keys : most)) report+=" $1: $keys"
        shift 3
      done
      mine=$(count)
      echo "{{ item }}: $mine keys;$report"
      test "$mine" -ge "$most"
    executable: /bin/bash
  loop: "{{ restore_nodes }}"
  register: __restore_counts
  changed_when: false
  until: __restore_counts.rc == 0
  retries: "{{ __restore_count_tries }}"
  delay: 2

- name: List the running containers
  ansible.builtin.shell:
    cmd: docker inspect --format {{ __restore_started | quote }} $(docker ps --quiet)
  register: __restore_services_now
  changed_when: false

- name: Check that no other container was stopped
  ansible.builtin.assert:
    that: __restore_gone | length == 0
    fail_msg: >-
      These containers on {{ inventory_hostname }} stopped or restarted during the restore:
      {{ __restore_gone | join(', ') }}. Check their logs.
    quiet: true
  vars:
    __restore_beside: "/(backup_)?({{ restore_nodes | join('|') }}) "
    __restore_gone: >-
      {{ __restore_services.stdout_lines | difference(__restore_services_now.stdout_lines)
      | reject('match', __restore_beside) | list }}
