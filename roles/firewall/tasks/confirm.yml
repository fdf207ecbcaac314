- name: Stop the rollback timer
  ansible.builtin.systemd_service:
    name: holdfast-firewall-revert.timer
    state: stopped

- name: Save the rules for the next boot
  ansible.builtin.copy:
    src: /etc/holdfast/firewall/candidate.nft
    remote_src: true
    dest: /etc/holdfast/firewall/rules.nft
    owner: root
    group: root
    mode: "0600"

- name: Note that the loaded rules are current
  ansible.builtin.set_fact:
    firewall_outdated: false
