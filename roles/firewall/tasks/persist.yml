# Removes the time limit of an isolation, without a gap. Fails if it has already ended. It is a single task because
# clients are waiting.
- name: Make the isolation persistent
  ansible.builtin.shell:
    cmd: |
      set -eu
      if ! nft get element inet holdfast_isolation isolated '{ ipv4 }' > /dev/null 2>&1; then
        echo "This host is no longer isolated: the time limit has passed, or it has rebooted." >&2
        exit 1
      fi
      umask 077
      sed -E 's/ timeout [0-9]+s//g' {{ __firewall_timed_isolation_file }} > isolation.new
      nft --file ./isolation.new
      sync isolation.new
      mv isolation.new isolation.nft
      sync .
    chdir: /etc/holdfast/firewall
  changed_when: true
