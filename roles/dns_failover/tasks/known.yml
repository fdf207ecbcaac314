# Runs before any change: if two regions have the same epoch, only an operator can decide which is right.
- name: Check that the name servers agree on the region at the highest epoch
  ansible.builtin.assert:
    that: __dns_failover_newest | map(attribute='region') | unique | length <= 1
    fail_msg: >-
      The name servers disagree at epoch {{ __dns_failover_highest.epoch }}, so nothing was changed:
      {% for rival in __dns_failover_newest %}{{ rival.server }} answers region {{ rival.region }};
      {% endfor %}two operators changed DNS at once. Find the active region with `holdfast region status`.
      On each server that names the other one, write {"region": "<active region>", "epoch":
      {{ __dns_failover_highest.epoch }}} to /etc/holdfast/dns_failover/state.json, then run playbooks/names.yml with
      --limit for that server, and then for all.
    quiet: true
