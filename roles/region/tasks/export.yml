# Saves this region's unreplicated writes on the control machine before they are overwritten. If there are any,
# region_replay must be set.
- name: Read the status of both regions
  ansible.builtin.import_tasks: observe.yml

- name: Find unreplicated writes
  holdfast_command:
    argv: [region, compare, --out, "-"]
  register: __region_compared
  changed_when: false
  failed_when: __region_compared.rc not in [0, 4]
  run_once: true
  # Only this region's own primaries can have unreplicated writes. Exclude replicas, and primaries that hold the other
  # region's data.
  when: >-
    region_status.nodes.values() | selectattr('role', 'defined') | selectattr('role', 'eq', 'primary')
    | rejectattr('region', 'eq', region_other) | length > 0

- name: Save them in the evidence directory
  ansible.builtin.copy:
    content: "{{ __region_compared.stdout }}\n"
    dest: "{{ region_export_file }}"
    mode: "0600"
  delegate_to: localhost
  become: false
  run_once: true
  diff: false
  no_log: true
  when: __region_compared.stdout | default('') != '' and not ansible_check_mode

- name: Count them
  ansible.builtin.import_tasks: count_unreplicated.yml

- name: Require a decision on unreplicated writes
  ansible.builtin.assert:
    that: __region_lost | int == 0 or region_replay in ['safe', 'none']
    fail_msg: >-
      {{ region }} has {{ __region_lost }} writes that never reached {{ region_other }}
      ({% for kind, counts in __region_counts | groupby('key') %}{{ counts | sum('value') }}
      {{ kind }}{{ '' if loop.last else ', ' }}{% endfor %}).
      They are saved in {{ region_export_file }}, and nothing was overwritten. Review them, then run again with
      -e replay=safe (write back those whose keys have not changed since) or -e replay=none.
    quiet: true
  vars:
    # Writes made by drills are not counted, because the operator need not decide whether to replay them.
    __region_found: "{{ (__region_compared.stdout_lines | default(['{}']) | last | from_json).found | default({}) }}"
    __region_counts: >-
      {{ __region_found.values() | map('dict2items') | flatten | selectattr('key', 'in', ['safe', 'conflict', 'undone'])
      | list }}
    __region_lost: "{{ __region_counts | map(attribute='value') | sum }}"
