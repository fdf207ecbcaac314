# The first step of a disaster runbook that contacts hosts. A host without Docker or disk space counts as down, so that
# the operator can exclude it with `-e without=`.
- name: Skip the hosts that are down
  ansible.builtin.import_tasks: skip_down.yml

- name: Check Docker and the disk
  ansible.builtin.import_tasks: check_host.yml

- name: Skip a broken host
  when: __region_host.problem != ''
  block:
    - name: Check that another host is left
      ansible.builtin.assert:
        that: "'' in ansible_play_hosts | map('extract', hostvars, ['__region_host', 'problem'])"
        fail_msg: "{{ __region_host.problem }}"
        success_msg: "WARNING: skipping this host. {{ __region_host.problem }}"

    - name: Drop it from the run
      region_unreachable:
        msg: "{{ __region_host.problem }}"
