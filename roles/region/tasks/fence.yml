# Makes this region's nodes reject requests with a lower epoch. Every host fences all the nodes it can reach. It is safe
# to repeat.
- name: Fence the nodes
  holdfast_command:
    argv: "{{ __region_fence }}"
    timeout_seconds: "{{ __region_fence_seconds }}"
  register: __region_fenced
  # 3: some nodes were not reached; the record names them.
  failed_when: __region_fenced.rc not in [0, 3]

- name: Record the fenced nodes
  ansible.builtin.set_stats:
    data:
      holdfast_evidence:
        facts: "{{ {'fence by ' ~ inventory_hostname: __region_fenced.stdout | from_json} }}"
  when: not ansible_check_mode
