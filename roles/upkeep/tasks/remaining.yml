# Fails unless the deployment can serve during each of upkeep_outages. Sets upkeep_missing, for the plan. Changes
# nothing. The play must include the zones of both regions. It may be serial.
- name: Probe the deployment
  ansible.builtin.import_tasks: probe.yml

- name: Probe again, in case a service was slow or still starting
  ansible.builtin.include_tasks: probe.yml
  when: __upkeep_remaining.refusals | length > 0

- name: Check that what remains can serve
  ansible.builtin.assert:
    that: __upkeep_remaining.refusals | length == 0
    fail_msg: "{{ __upkeep_remaining.refusals | join(' ') }} Then run the same command again."
    quiet: true
  run_once: true

- name: Record what will be missing
  ansible.builtin.set_fact:
    upkeep_missing: "{{ __upkeep_remaining.missing }}"
  run_once: true
