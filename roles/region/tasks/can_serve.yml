# Refuses to send clients to a region in which nothing would answer them. Needs skip_broken.
- name: Check that a host runs an edge and an instance of each mode
  ansible.builtin.assert:
    that: >-
      ansible_play_hosts | map('extract', hostvars, ['__region_host', 'running']) | select('contains', 'edge')
      | map('join', ' ') | select('search', 'app_cp_') | select('search', 'app_ap_') | length > 0
    fail_msg: >-
      No host in {{ region }} runs an edge together with a CP and an AP instance, so clients would not be served.
      On {{ inventory_hostname }}, run: env -C /opt/holdfast docker compose up --detach --no-recreate
    quiet: true
  run_once: true
