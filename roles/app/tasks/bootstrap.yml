# Assigns identities to the nodes of a new region, once. An empty node in an existing region becomes a non-voting node.
# Only one host pulls the image here: a pull stalls the node's disk, which must not happen on a majority at once.
- name: Choose the region's first available host
  ansible.builtin.set_fact:
    __app_bootstraps: >-
      {{ inventory_hostname == app_nodes | map(attribute='host') | select('in', ansible_play_hosts) | first }}

- name: Bootstrap from that host
  when: __app_bootstraps
  block:
    - name: Install the image
      ansible.builtin.import_tasks: install.yml

    - name: Write the service's configuration
      ansible.builtin.import_tasks: configure.yml

    - name: Assign identities to new nodes
      ansible.builtin.command:
        cmd: docker compose run --rm --no-deps --no-TTY --entrypoint holdfast app_cp_1 bootstrap
        chdir: /opt/holdfast
      register: __app_bootstrap
      changed_when: (__app_bootstrap.stdout | from_json).changed
      when: not ansible_check_mode

    # Must run before any app instance starts with a witness configured: without this record, the instance would need a
    # lease to serve. Older releases lack the command and exit with 2.
    - name: Record that automatic failover is off, if the witness is new
      ansible.builtin.command:
        cmd: docker compose run --rm --no-deps --no-TTY --entrypoint holdfast app_cp_1 region auto off --if-new
        chdir: /opt/holdfast
      register: __app_switch
      changed_when: __app_switch.rc == 0 and (__app_switch.stdout | from_json).changed
      failed_when: __app_switch.rc not in [0, 2]
      when: app_witness != '' and not ansible_check_mode
