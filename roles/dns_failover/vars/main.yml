__dns_failover_providers: [gdnsd, rfc2136]
# The server to query to verify this host's DNS change.
__dns_failover_own_server: >-
  {{ dns_failover_update_server if dns_failover_provider == 'rfc2136' else dns_failover_bind_address }}
__dns_failover_public_server: >-
  {{ dns_failover_update_server if dns_failover_provider == 'rfc2136' else dns_failover_public_address }}
__dns_failover_asked_servers: "{{ dns_failover_asked_servers | dns_failover_routed(dns_failover_routes) }}"
# Troubleshooting hints for an answer that is missing, is wrong, or differs between servers.
__dns_failover_hint: "{{ __dns_failover_hints[dns_failover_provider] }}"
__dns_failover_hints:
  gdnsd:
    missing: >-
      If it was down during a failover, run `holdfast-deploy names -i INVENTORY`.
      Otherwise check `systemctl status gdnsd` and the firewall rule for port 53 there
    wrong: Run `systemctl status gdnsd` and `journalctl -u gdnsd` on it
    differs: Run playbooks/names.yml to bring every server to the highest epoch.
  rfc2136:
    missing: Check that server's log and the network path to its port 53
    wrong: Run playbooks/names.yml
    differs: The server with the lower epoch has not transferred the zone yet; check its log, and NOTIFY on the primary.
__dns_failover_label: "[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?"
__dns_failover_key_label: "[a-z0-9_]([a-z0-9_-]{0,61}[a-z0-9_])?"
__dns_failover_octet: "(25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])"
__dns_failover_v4: "^({{ __dns_failover_octet }}\\.){3}{{ __dns_failover_octet }}$"
__dns_failover_edges: "{{ dns_failover_regions.values() | flatten }}"
__dns_failover_wrong_edges: "{{ __dns_failover_edges | dns_invalid_edges }}"
__dns_failover_addresses: >-
  {{ (__dns_failover_edges | map(attribute='address') | list)
     + (__dns_failover_edges | map(attribute='address6', default='') | select | list) }}

# {region: addresses} for rfc2136, which has no health checks: all edges except those in dns_failover_left_out.
__dns_failover_answered: "{{ dns_failover_regions | dns_addresses(dns_failover_left_out) }}"
# The health check targets: address, expected zone, and the name that the certificate must cover.
__dns_failover_watched: "{{ __dns_failover_edges | dns_check_targets(dns_failover_routes) }}"
__dns_failover_other_servers: >-
  {{ dns_failover_name_servers | map(attribute='address') | dns_failover_routed(dns_failover_routes)
  | reject('equalto', dns_failover_bind_address) | list }}
# The name server with the highest epoch, and all servers at that epoch.
__dns_failover_highest: >-
  {{ dns_failover_known | sort(attribute='epoch') | last | default({'region': '', 'epoch': -1}, true) }}
__dns_failover_newest: "{{ dns_failover_known | selectattr('epoch', 'equalto', __dns_failover_highest.epoch) }}"
# For reach.yml.
__dns_failover_observations: "{{ ansible_play_hosts | map('extract', hostvars, 'dns_failover_observed') | list }}"
__dns_failover_any_answers: "{{ __dns_failover_observations | map(attribute='answers') is any }}"
__dns_failover_unreached: "{{ ansible_play_hosts_all | difference(network_ssh_probe.answering) }}"
