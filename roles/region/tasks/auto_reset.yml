# Clears the takeover claim at the witness, whether the takeover was completed or abandoned. Run in the active region,
# once the other region is its standby.
- name: Read the state of automatic failover
  ansible.builtin.import_tasks: auto.yml

- name: Switch automatic failover off until an operator arms it
  holdfast_command:
    argv: [region, auto, "off"]
  run_once: true
  when: region_auto_failover.state in ['failed_over', 'refused', 'off']
