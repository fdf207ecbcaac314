# Sets versions_source, the current version, and versions_requested, the one that versions_to names. Needs look.yml.
# Changes nothing.
- name: Determine the current and target versions
  ansible.builtin.set_fact:
    versions_source: "{{ __versions_chosen.from }}"
    versions_requested: "{{ __versions_chosen.to }}"
  vars:
    __versions_chosen: "{{ __versions_hosts | versions_chosen(versions_known, versions_locked, versions_to) }}"
  run_once: true

- name: Check that the target version is known
  ansible.builtin.assert:
    that: versions_to == '' or versions_requested | length > 0
    fail_msg: >-
      {{ 'No version is recorded before ' ~ versions_source.version if versions_to == 'previous'
      else "No version is called '" ~ versions_to ~ "'" }}. {{ versions_file }} lists
      {{ versions_known | map(attribute='version') | join(', ') or 'none' }}. Give one of them as -e to=<version>.
      {{ 'To undo an upgrade from 0.1.0, see Upgrading in CHANGELOG.md.' if versions_data_format | int == 1 else '' }}
    quiet: true
  run_once: true
