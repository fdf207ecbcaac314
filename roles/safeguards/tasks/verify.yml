- name: Check the zone again
  ansible.builtin.import_tasks: recheck.yml
  vars:
    __safeguards_expected: "{{ __safeguards_applied.expected }}"

- name: Close the step, or restore the nodes' previous limits
  rollout_step:
    name: "{{ safeguards_step }}"
    state: "{{ 'failed' if __safeguards_broken else 'verified' }}"
    nodes: "{{ __safeguards_nodes }}"
  register: __safeguards_closed

- name: Stop the rollout if the change broke the host
  ansible.builtin.assert:
    that: __safeguards_broken | length == 0
    fail_msg: >-
      The rollout stopped at {{ inventory_hostname }}, because these checks passed before the change and now fail:
      {{ __safeguards_broken | join('; ') }}.
      {{ "The nodes' previous resource limits were restored." if __safeguards_closed is changed else '' }}
      To undo the change, revert your edit and run: holdfast-deploy {{ 'hosts' if safeguards_step == 'host'
      else 'zones' }} -i {{ inventory_dir | quote }} --limit {{ inventory_hostname }}.
      If the change is not the cause, add -e accept_changes=health
    quiet: true
  any_errors_fatal: true
