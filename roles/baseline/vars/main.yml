__baseline_wanted_packages: >-
  {{ ['acl', 'ca-certificates', 'python3-cryptography', 'python3-requests', 'python3-yaml', 'unattended-upgrades']
  + (['chrony'] if baseline_keeps_time | bool else []) }}
# Nodes and edges listen on one address of the host. After a power cut a switch or DHCP server may be slower than the host, and Docker never tries
# a container again that could not listen: so services may listen on an address that is not there yet. Where baseline_sysctl is given, this stays.
__baseline_kernel: "{{ {'net.ipv4.ip_nonlocal_bind': 1, 'net.ipv6.ip_nonlocal_bind': 1} | combine(baseline_sysctl) }}"
# Without those of IPv6 where the kernel has none.
__baseline_kernel_wanted: >-
  {{ __baseline_kernel | dict2items | rejectattr('key', 'match', 'net.ipv6.' if 'net.ipv6.' not in __baseline_kernel_in_force.stdout else '^$') | items2dict }}
__baseline_kernel_wrong: >-
  {%- set wrong = [] -%}
  {%- for name, value in __baseline_kernel_wanted.items() -%}
  {%- set found = __baseline_kernel_in_force.stdout_lines | select('match', name | regex_escape | replace('\\*', '[^.]+') ~ ' = ') -%}
  {%- set values = found | map('regex_replace', '^.* = ', '') | map('split') | unique -%}
  {%- if values != [value | string | split] -%}
  {%- set _ = wrong.append(name) -%}
  {%- endif -%}
  {%- endfor -%}
  {{ wrong }}
__baseline_max_slew_ppm: 10000
# Before the line of chrony.conf that is turned off.
__baseline_instead: "#Holdfast uses baseline_ntp_servers: "

# Of ssh.yml. Once kept, root's login stays: one run by a colleague with an account of their own must not lock out those who use root.
__baseline_keeps_root: >-
  {{ __baseline_login.user == 'root' or baseline_root_login == 'keep' or (baseline_root_login == 'auto' and __baseline_sshd.root_login) }}
__baseline_locks_root: "{{ not (__baseline_keeps_root or __baseline_login.uses_su or __baseline_sshd.root_locked) }}"
__baseline_sshd_config: "{{ lookup('ansible.builtin.template', 'sshd.conf.j2') }}"
