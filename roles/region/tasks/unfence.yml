# The inverse of fence, as long as the other region was not promoted under that epoch.
- name: Lift the fence
  ansible.builtin.command:
    argv: "{{ (__region_run if __region_fenced_by_exec.rc | default(0) == 1 else ['docker', 'exec', 'app_cp_1', 'holdfast']) + __region_unfence }}"
    chdir: /opt/holdfast
  changed_when: true
  register: __region_unfenced
  # 3: it serves again, but for a node that must be healed; the output names it.
  failed_when: __region_unfenced.rc not in [0, 3]
