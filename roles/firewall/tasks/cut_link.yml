# Like isolate.yml, but cuts the host off only from firewall_link_peers. rejoin.yml undoes it.
- name: Check that there is a link to cut
  ansible.builtin.assert:
    that: firewall_link_peers | length > 0
    fail_msg: firewall_link_peers is empty, so there is no link to cut. List the addresses of the other region's hosts.
    quiet: true

- name: Isolate the host from those peers
  ansible.builtin.import_tasks: isolate.yml
  vars:
    __firewall_cut_peers: "{{ firewall_link_peers }}"
