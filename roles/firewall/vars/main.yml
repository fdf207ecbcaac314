# Stored as the table's comment, to detect whether the loaded rules are current.
__firewall_hash: "{{ __firewall_rules | hash('sha256') }}"
__firewall_given_openings: "{{ firewall_openings + firewall_extra_openings }}"
__firewall_wrong_networks: >-
  {{ __firewall_given_openings | map(attribute='from') | flatten | invalid_networks(firewall_admin_networks) }}
__firewall_wrong_openings: "{{ __firewall_given_openings | invalid_openings }}"
# SSH_CONNECTION is "client port server port". Without a TCP connection (sshd -i) it says UNKNOWN, and the inventory is
# all there is to go by.
__firewall_reached_port: >-
  {{ (__firewall_connection.stdout.split() | last if __firewall_connection.stdout | default('') is match('(?!UNKNOWN).')
      else ansible_port | default(firewall_ssh_port | int, true)) | int }}
# A time-limited isolation is written to /run, so that a reboot ends it. Only the file in /etc is loaded at boot.
__firewall_timed_isolation_file: /run/holdfast-isolation.nft
__firewall_isolation_file: >-
  {{ __firewall_timed_isolation_file if firewall_isolation_seconds | int else '/etc/holdfast/firewall/isolation.nft' }}
