---
# The container shares this machine's clock and kernel, so the role sets only its namespaced kernel parameters.
provisioner:
  name: ansible
  inventory:
    group_vars:
      all:
        baseline_keeps_time: false
        baseline_sysctl: >-
          {{ (lookup('ansible.builtin.file', molecule_scenario_directory ~ '/../../roles/baseline/defaults/main.yml')
          | from_yaml).baseline_sysctl
             | dict2items | selectattr('key', 'match', 'net[.]') | items2dict }}
