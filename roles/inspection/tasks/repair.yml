- name: Repair the running host
  inspect_host:
    expected: "{{ inspection_expected }}"
    repair: true
