# Makes this region's nodes reject requests with a lower epoch. Every host fences all the nodes it can reach.
- name: Fence the nodes
  ansible.builtin.command:
    argv: "{{ ['timeout', __region_fence_seconds | string, 'docker', 'exec', 'app_cp_1'] + __region_fence }}"
    expand_argument_vars: false
  register: __region_fenced_by_exec
  changed_when: true
  # 1: the service does not run, and 124: it was too slow; tasks below deal with both. 3: done where it could be; the nodes left are in the evidence.
  failed_when: __region_fenced_by_exec.rc not in [0, 1, 3, 124]

- name: Fail if the fence timed out
  ansible.builtin.fail:
    msg: >-
      Fencing did not finish within {{ __region_fence_seconds }} s on {{ inventory_hostname }}: the host is overloaded or Docker is hanging. Check `uptime` and
      `docker ps` there. It is safe to fence again.
  when: not ansible_check_mode and __region_fenced_by_exec.rc == 124

- name: Fence from a temporary container if the service is down
  ansible.builtin.command:
    argv: "{{ __region_run + __region_fence[1:] }}"
    expand_argument_vars: false
    chdir: /opt/holdfast
  register: __region_fenced_by_run
  changed_when: true
  failed_when: __region_fenced_by_run.rc not in [0, 3]
  when: not ansible_check_mode and __region_fenced_by_exec.rc == 1

- name: Record the fenced nodes
  ansible.builtin.set_stats:
    data: {holdfast_evidence: {facts: "{{ {'fence by ' ~ inventory_hostname: __region_said | from_json} }}"}}
  vars:
    __region_said: "{{ __region_fenced_by_run.stdout | default('', true) or __region_fenced_by_exec.stdout }}"
  when: not ansible_check_mode
