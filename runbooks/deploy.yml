# A new version of the service reaches one replica, then its zone, then the other zones. Clients judge each step, and a worse version goes back by itself.
#
# When to use: playbooks/images.yml has built new images, or the inventory has other settings of the service, and clients are to get them.
# When not to use: nothing serves yet, nodes or hosts are new, or secrets changed (playbooks/site.yml). To go back: roll_back.yml.
# Users see: nothing. Of a version that fails, some of the requests to one replica, until it is taken back.
# Duration: 4 minutes for three zones.
# Inverse: roll_back.yml
# Command: ansible-playbook runbooks/deploy.yml -i inventories/<env> -e 'reason="the new release"'
#
# With --check it shows what would change. to=<version> brings one that ran before, or from which a run went back, instead of what images.yml recorded.
# Nodes keep their image: an older Redis may not read what a newer one has written, so there is no way back. playbooks/zones.yml gives them the new one.
- name: "1 Open: check arguments"
  hosts: all
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Assert that the run has what it needs, before any host is touched
      ansible.builtin.import_role: {name: evidence, tasks_from: arguments}
      run_once: true
      vars:
        evidence_arguments:
          - right: "{{ to | default('') | trim | lower is match('^$|^previous$|^([0-9][^-]*-)?[0-9a-f]{8}(-[0-9a-f]{6})?$') }}"
            say: >-
              '{{ to | default('') }}' is no version. Leave to out for what playbooks/images.yml recorded, or give -e to=<one of versions.lock.yml beside the
              inventory>, such as 3f2a91c2-5b1e0c.
          - right: "{{ __evidence_run.given | default([]) | select('match', '(app|edge)_') | length == 0 }}"
            say: >-
              {{ __evidence_run.given | default([]) | select('match', '(app|edge)_') | join(', ') }} is given with -e: the run could not go back from that,
              and the next playbook would undo it. Write it into the inventory.

- name: "1 Open: take the lock"
  hosts: zones
  become: true
  tags: always
  tasks:
    - name: Open the run and take the lock
      ansible.builtin.import_role: {name: evidence, tasks_from: open}

- name: "2 Preflight: plan the rollout"
  hosts: zones
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Check the client's token and CA certificate
      ansible.builtin.import_role: {name: drill, tasks_from: credentials}

    - name: Read which region serves, from its nodes
      ansible.builtin.import_role: {name: redis_node, tasks_from: observe}

    - name: Put the host with those that serve, or with those that stand by
      ansible.builtin.group_by: {key: "versions_{{ 'serving' if __redis_node_roles.values() | unique == ['primary'] else 'standing_by' }}"}

    - name: Read which version runs
      ansible.builtin.import_role: {name: versions, tasks_from: look}

    - name: Choose the version that is meant
      ansible.builtin.import_role: {name: versions, tasks_from: choose}

    - name: Record its images and settings for the roles
      ansible.builtin.set_fact: {"{{ item.key }}": "{{ item.value }}"}
      loop: "{{ __versions_found | versions_values(inventory_hostname) | dict2items if __versions_found else [] }}"

    - name: Show what would change
      ansible.builtin.import_role: {name: versions, tasks_from: plan}

- name: "4 Prepare: pull images and measure the baseline"
  hosts: zones
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Renew the lock, and record what changes
      ansible.builtin.import_role: {name: evidence, tasks_from: record}
      vars: {evidence_facts: {from_version: "{{ __versions_from }}", to_version: "{{ __versions_to }}"}}

    - name: Have the images on every host
      ansible.builtin.include_role: {name: versions, tasks_from: fetch}
      when: __versions_any and not ansible_check_mode

    - name: Look as a client before anything changes
      ansible.builtin.include_role: {name: drill, tasks_from: judge}
      when: __versions_any and not ansible_check_mode

    - name: Record what ran before
      ansible.builtin.include_role: {name: versions, tasks_from: record}
      vars: {versions_running: "{{ __versions_from }}"}
      when: __versions_any and not ansible_check_mode

    - name: Record what is written down if the run goes back
      ansible.builtin.include_role: {name: evidence, tasks_from: undo}
      vars:
        evidence_undo:
          - {role: images, tasks_from: record, vars: {images_recorded: "{{ __versions_from }}"}}
          - {role: versions, tasks_from: leave, vars: {versions_running: "{{ __versions_to }}"}}
      when: __versions_any and not ansible_check_mode

- name: "4 Prepare: roll out zone by zone"
  hosts: versions_serving:versions_standing_by
  become: true
  serial: 1
  any_errors_fatal: true
  tags: always
  vars:
    gets_app: "{{ 'app' in __versions_behind and not ansible_check_mode }}"
    gets_edge: "{{ 'edge' in __versions_behind and not ansible_check_mode }}"
    is_first: "{{ inventory_hostname == __versions_first }}"
    is_asked: "{{ inventory_hostname in groups.versions_serving }}"
    drill_changed: "{{ groups.versions_serving[:groups.versions_serving.index(inventory_hostname) + 1] | map('extract', hostvars, 'zone') | list }}"
    zone_before: "{{ {'preflight_passed': true} | combine(__versions_from | versions_values(inventory_hostname)) }}"
    preflight_passed: true
  tasks:
    - name: Record how this zone goes back
      ansible.builtin.include_role: {name: evidence, tasks_from: undo}
      vars:
        evidence_undo:
          - {role: edge, tasks_from: main, serial: 1, vars: "{{ zone_before }}"}
          - {role: app, tasks_from: main, serial: 1, vars: "{{ zone_before }}"}
      when: gets_app or gets_edge

    - name: Replace one instance of each face
      ansible.builtin.include_role: {name: app}
      vars: {app_only: &one [app_cp_1, app_ap_1]}
      when: gets_app and is_first

    - name: Wait until they are ready
      ansible.builtin.include_role: {name: app, tasks_from: ready}
      vars: {app_only: *one}
      when: gets_app and is_first

    - name: Have clients judge them
      ansible.builtin.include_role: {name: drill, tasks_from: judge}
      when: gets_app and is_first

    - name: Replace the others of the zone
      ansible.builtin.include_role: {name: app}
      when: gets_app

    - name: Replace the edge
      ansible.builtin.include_role: {name: edge}
      when: gets_edge

    - name: Wait until all are ready
      ansible.builtin.include_role: {name: app, tasks_from: ready}
      when: gets_app or gets_edge

    - name: Have clients judge the zone
      ansible.builtin.include_role: {name: drill, tasks_from: judge}
      when: (gets_app or gets_edge) and is_asked

- name: "6 Verify: test as a client"
  hosts: zones
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Read and write as a client, through the public names
      ansible.builtin.include_role: {name: drill, tasks_from: client}
      when: __versions_any

    - name: Look at containers, logs and metrics
      ansible.builtin.include_role: {name: app, tasks_from: verify}
      when: __versions_any and not ansible_check_mode

    - name: Record that this version runs
      ansible.builtin.include_role: {name: versions, tasks_from: record}
      vars: {versions_running: "{{ __versions_to }}"}
      when: __versions_any and not ansible_check_mode

    - name: Record its images as those that hosts run
      ansible.builtin.include_role: {name: images, tasks_from: record}
      vars: {images_recorded: "{{ __versions_to }}"}
      when: __versions_any and not ansible_check_mode

- name: "8 Close: release the lock"
  hosts: zones
  become: true
  tags: always
  tasks:
    - name: Close the run
      ansible.builtin.import_role: {name: evidence, tasks_from: close}
