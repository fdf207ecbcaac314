# An image that predates automatic failover serves without a lease, so it must not start while the standby may take
# over.
- name: Check that the image takes leases, or that automatic failover is off
  ansible.builtin.script:
    cmd: leases.sh {{ app_image | quote }} {{ 'witness' if app_witness else 'none' }} {{ app_local_nodes | join(' ') }}
  register: __app_leases
  changed_when: false
  failed_when: false  # the next task shows the reason

- name: Refuse an image without leases
  ansible.builtin.assert:
    that: __app_leases.rc == 0
    fail_msg: >-
      {{ app_image }} is older than automatic failover, and {{ __app_leases.stdout | trim }}. No instance was replaced.
      Run `sudo holdfast region auto off` in the active region, then run this again.
    quiet: true
