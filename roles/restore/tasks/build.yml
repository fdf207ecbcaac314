# Run small downloads in parallel, because latency dominates their time. For large ones, that would only use more
# memory.
- name: Download the backups from the repository
  ansible.builtin.command:
    argv: "{{ ['xargs', '--max-lines=1', '--max-procs=' ~ (3 if __restore_small else 1)] + __restore_restic }}"
    stdin: "{{ __restore_remote | map('restore_download', __restore_staging, __restore_whole) | join('\n') }}"
  vars:
    __restore_remote: "{{ __restore_building | selectattr('source', 'eq', 'repository') }}"
    __restore_small: "{{ not __restore_whole and __restore_remote | map(attribute='bytes') | sum < 256 * 1024 * 1024 }}"
  when: __restore_remote | length > 0
  changed_when: true

- name: Set their owner
  ansible.builtin.command:
    argv: [chown, -R, "10002:10002", "{{ __restore_staging }}/{{ item.node }}.store"]
  loop: "{{ __restore_building | selectattr('source', 'eq', 'repository') }}"
  loop_control:
    label: "{{ item.node }}"
  changed_when: true

- name: Build the data directories for the target time
  ansible.builtin.command:
    argv: "{{ ['docker', 'run', '--rm'] + __restore_container + __restore_build_arguments }}"
  vars:
    __restore_build_arguments:
      - --volume={{ __restore_store }}:{{ __restore_store }}
      - "{{ restore_image }}"
      - backup
      - restore
      - --store
      - "{{ __restore_store }}"
      - --to
      - "{{ restore_to }}"
      - --into
      - "{{ __restore_staging }}/{{ item.node }}"
    __restore_store: >-
      {{ '' if item.source == 'host' else __restore_staging ~ '/' ~ item.node ~ '.store' }}{{ item.store }}
  loop: "{{ __restore_building }}"
  loop_control:
    label: "{{ item.node }} at {{ item.moment }}"
  register: __restore_built
  changed_when: true
  # 5: a file is damaged
  failed_when: __restore_built.rc not in ([0] if __restore_whole or item.source == 'host' else [0, 5])
