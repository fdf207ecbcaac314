__dns_failover_providers: [gdnsd, rfc2136]
# The server to query to verify this host's DNS change.
__dns_failover_own_server: "{{ dns_failover_update_server if dns_failover_provider == 'rfc2136' else dns_failover_bind_address }}"
__dns_failover_public_server: "{{ dns_failover_update_server if dns_failover_provider == 'rfc2136' else dns_failover_public_address }}"
__dns_failover_asked_servers: "{{ dns_failover_asked_servers | dns_failover_routed(dns_failover_routes) }}"
# Troubleshooting hints for an answer that is missing, is wrong, or differs between servers.
__dns_failover_hint: "{{ __dns_failover_hints[dns_failover_provider] }}"
__dns_failover_hints:
  gdnsd:
    missing: >-
      If it was down during a failover, run `holdfast-deploy names -i INVENTORY`. Otherwise check `systemctl status gdnsd` and the firewall rule for
      port 53 there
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
# IPv6 addresses must be compressed and lowercase, as gdnsd writes them, because health results are matched to edges by the address text.
__dns_failover_v6: "^(?=.*:)[0-9a-f:]+$"
__dns_failover_edges: "{{ dns_failover_regions.values() | flatten }}"
__dns_failover_wrong_edges: >-
  {{ __dns_failover_edges | rejectattr('zone', 'defined') | list
     + __dns_failover_edges | rejectattr('address', 'defined') | list
     + __dns_failover_edges | selectattr('zone', 'defined') | rejectattr('zone', 'match', '^[A-Za-z0-9_.-]+$') | list
     + __dns_failover_edges | selectattr('zone', 'defined') | selectattr('zone', 'boolean') | list
     + __dns_failover_edges | selectattr('address', 'defined') | rejectattr('address', 'match', __dns_failover_v4) | list
     + __dns_failover_edges | selectattr('address6', 'defined') | rejectattr('address6', 'match', __dns_failover_v6) | list
     + __dns_failover_edges | selectattr('host', 'defined') | rejectattr('host', 'match', '^[A-Za-z0-9_.-]+$') | list }}
__dns_failover_addresses: >-
  {{ (__dns_failover_edges | map(attribute='address') | list)
     + (__dns_failover_edges | map(attribute='address6', default='') | select | list) }}
# List numeric zone names both as strings and as integers, because YAML may give either type.
__dns_failover_zones_left_out: >-
  {{ dns_failover_left_out | map('string') | list + dns_failover_left_out | select('match', '^[0-9]+$') | map('int') | list }}

# {region: addresses} for rfc2136, which has no health checks: all edges except those in dns_failover_left_out.
__dns_failover_answered: >-
  {%- set answered = {} -%}
  {%- for region, edges in dns_failover_regions.items() -%}
  {%- set kept = edges | rejectattr('zone', 'in', __dns_failover_zones_left_out) | list -%}
  {%- set addresses = (kept | map(attribute='address') | list) + (kept | map(attribute='address6', default='') | select | list) -%}
  {%- set _ = answered.update({region: addresses}) -%}
  {%- endfor -%}
  {{ answered }}
# The health check targets: address, expected zone, and the name that the certificate must cover.
__dns_failover_watched: >-
  {%- set watched = [] -%}
  {%- for edge in __dns_failover_edges -%}
  {%- for address in [edge.address] + ([edge.address6] if edge.address6 is defined else []) -%}
  {%- set via = {'via': dns_failover_routes[address]} if address in dns_failover_routes else {} -%}
  {%- set _ = watched.append({'address': address, 'zone': edge.zone | string, 'host': edge.host | default(address)} | combine(via)) -%}
  {%- endfor -%}
  {%- endfor -%}
  {{ watched }}
__dns_failover_other_servers: >-
  {{ dns_failover_name_servers | map(attribute='address') | dns_failover_routed(dns_failover_routes) | reject('equalto', dns_failover_bind_address) | list }}
# The name server with the highest epoch, and all servers at that epoch.
__dns_failover_highest: >-
  {{ dns_failover_known | sort(attribute='epoch') | last | default({'region': '', 'epoch': -1}, true) }}
__dns_failover_newest: "{{ dns_failover_known | selectattr('epoch', 'equalto', __dns_failover_highest.epoch) }}"
# For reach.yml.
__dns_failover_observations: "{{ ansible_play_hosts | map('extract', hostvars, 'dns_failover_observed') | list }}"
__dns_failover_any_answers: "{{ __dns_failover_observations | map(attribute='answers') is any }}"
__dns_failover_unreached: "{{ ansible_play_hosts_all | difference(network_ssh_probe.answering) }}"
