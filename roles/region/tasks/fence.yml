# From now on the nodes of this region refuse whoever believes in a lower epoch. Every host does it for all nodes that it reaches.
- name: Write the higher epoch into the region's guards
  ansible.builtin.command:
    argv: "{{ ['timeout', __region_fence_seconds | string, 'docker', 'exec', 'app_cp_1'] + __region_fence }}"
    expand_argument_vars: false
  register: __region_fenced_by_exec
  changed_when: true
  # 1: the service does not run, and 124: it was too slow; tasks below deal with both. 3: done where it could be; the nodes left are in the evidence.
  failed_when: __region_fenced_by_exec.rc not in [0, 1, 3, 124]

- name: Stop here, as the fence did not end
  ansible.builtin.fail:
    msg: >-
      The fence did not end within {{ __region_fence_seconds }} s on {{ inventory_hostname }}: the host is too busy, or its Docker Engine hangs.
      `uptime` and `docker ps` there show which. It does no harm to write a fence twice.
  when: not ansible_check_mode and __region_fenced_by_exec.rc == 124

- name: Write it from a container of its own where the service does not run
  ansible.builtin.command:
    argv: "{{ __region_run + __region_fence[1:] }}"
    expand_argument_vars: false
    chdir: /opt/holdfast
  register: __region_fenced_by_run
  changed_when: true
  failed_when: __region_fenced_by_run.rc not in [0, 3]
  when: not ansible_check_mode and __region_fenced_by_exec.rc == 1

- name: Record which nodes refuse now
  ansible.builtin.set_stats:
    data: {holdfast_evidence: {facts: "{{ {'fence by ' ~ inventory_hostname: __region_said | from_json} }}"}}
  vars:
    __region_said: "{{ __region_fenced_by_run.stdout | default('', true) or __region_fenced_by_exec.stdout }}"
  when: not ansible_check_mode
