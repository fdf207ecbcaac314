# For when no region is serving. Sets region_opening_plan: whether this one may be activated, the epoch, and the writes
# that only the other has.
- name: Read the activation plan
  holdfast_command:
    argv: "{{ __region_open }}"
    timeout_seconds: 60
  register: __region_open_run
  changed_when: false
  check_mode: false
  failed_when: false  # the next task reports the error
  run_once: true

- name: Check that the plan could be read
  ansible.builtin.assert:
    that: __region_open_run.rc in [0, 6]
    fail_msg: >-
      `holdfast region open` failed on {{ inventory_hostname }}:
      {{ __region_open_run.stderr_lines | default([], true) | last | default('no output', true) }}.
      Nothing was changed. If the service there is too old to have this command, upgrade it with `holdfast-deploy zones
      -i INVENTORY`, then run again.
    quiet: true
  run_once: true

- name: Parse the plan
  ansible.builtin.set_fact:
    region_opening_plan: "{{ __region_open_run.stdout | from_json }}"

- name: Show the state of both regions
  ansible.builtin.debug:
    msg: "{{ region_opening_plan.lines }}"
  run_once: true

- name: Check that the region may be activated
  ansible.builtin.assert:
    that: region_opening_plan.refusal == ''
    fail_msg: "{{ region_opening_plan.refusal }}. Nothing was changed."
    quiet: true
  run_once: true

- name: Check that the other region's state is known
  ansible.builtin.assert:
    that: region_opening_plan.unseen | length == 0 or region_accept_unreached | bool
    fail_msg: >-
      {{ region_opening_plan.unseen | join(', ') }} in {{ region_other }} cannot be reached from {{ region }}, so
      {{ region_other }} may be serving or have newer data. Nothing was changed. Start those nodes or fix the network.
      Otherwise make sure that {{ region_other }} serves no clients, then run again with
      -e accept_unfenced={{ region_other }} and note in the reason who checked.
    quiet: true
  run_once: true
