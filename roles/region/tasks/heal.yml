# Writes each key's newest version to all reachable nodes of this region, while it serves. `holdfast compare` lists any
# exceptions.
- name: Write the newest versions to the nodes that lack them
  holdfast_command:
    argv: "{{ __region_compare + ['--heal'] }}"
  register: __region_healed
  changed_when: (__region_healed.stdout | from_json).healed | default(0) > 0
  failed_when: __region_healed.rc not in [0, 3, 4]
  run_once: true
