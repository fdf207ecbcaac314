- name: Roll back unconfirmed rules without waiting for the timer
  ansible.builtin.shell:
    cmd: nft --file /etc/holdfast/firewall/previous.nft && systemctl stop holdfast-firewall-revert.timer
    removes: /run/systemd/transient/holdfast-firewall-revert.timer
