# The service goes back to a version that ran before, with the settings that it had. Hosts still have its image: nothing is built.
#
# When to use: clients are worse off since a new version or new settings came. runbooks/deploy.yml goes back by itself while it runs.
# When not to use: something broke without a change (`sudo holdfast health` says what), or data is wrong (restore_region.yml).
# Users see: nothing.
# Duration: 2 minutes for three zones.
# Inverse: deploy.yml (with to=<the version that was left>)
# Command: ansible-playbook runbooks/roll_back.yml -i inventories/<env> -e to=previous -e 'reason="writes fail since the new release"'
#
# to=previous is what ran before; to=<version> one of those in versions.lock.yml beside the inventory. With --check it shows what would change.
# Each zone serves meanwhile with one instance less of each face. rollout_hosts_at_once=1 takes one zone at a time.
# Nodes and secrets stay as they are. If settings go back, correct the inventory afterwards: until then playbooks refuse to bring the others again.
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
          - right: "{{ to | default('') | trim | lower is match('^previous$|^([0-9][^-]*-)?[0-9a-f]{8}(-[0-9a-f]{6})?$') }}"
            say: >-
              to is '{{ to | default('') }}'. Give -e to=previous, or -e to=<one of versions.lock.yml beside the inventory>, such as 3f2a91c2-5b1e0c.
          - right: "{{ __evidence_run.given | default([]) | select('match', '(app|edge)_') | length == 0 }}"
            say: >-
              {{ __evidence_run.given | default([]) | select('match', '(app|edge)_') | join(', ') }} is given with -e, and the version has its own:
              leave it out.

- name: "1 Open: take the lock"
  hosts: zones
  become: true
  tags: always
  tasks:
    - name: Open the run and take the lock
      ansible.builtin.import_role: {name: evidence, tasks_from: open}

- name: "2 Preflight: select the version"
  hosts: zones
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Check the client's token and CA certificate
      ansible.builtin.import_role: {name: drill, tasks_from: credentials}

    - name: Read which version runs
      ansible.builtin.import_role: {name: versions, tasks_from: look}

    - name: Choose the version that is meant
      ansible.builtin.import_role: {name: versions, tasks_from: choose}

    - name: Record its images and settings for the roles
      ansible.builtin.set_fact: {"{{ item.key }}": "{{ item.value }}"}
      loop: "{{ __versions_found | versions_values(inventory_hostname) | dict2items }}"

    - name: Show what would change
      ansible.builtin.import_role: {name: versions, tasks_from: plan}

- name: "3 Confirm: show the plan"
  hosts: zones
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    # Whoever has typed to= has said it.
    - name: Show the plan
      ansible.builtin.import_role: {name: evidence, tasks_from: confirm}
      vars:
        evidence_name: "{{ to | string }}"
        evidence_confirmed: "{{ to | string }}"
        evidence_plan: ["every zone runs {{ __versions_to.version }}, first one of each region, then two at a time"]

- name: "4 Prepare: pull images"
  hosts: zones
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Have the images on every host
      ansible.builtin.include_role: {name: versions, tasks_from: fetch}
      when: __versions_any and not ansible_check_mode

- name: "5 Switch: record the rollback"
  hosts: zones
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Renew the lock, and record what changes
      ansible.builtin.import_role: {name: evidence, tasks_from: record}
      vars: {evidence_facts: {from_version: "{{ __versions_from }}", to_version: "{{ __versions_to }}"}}

    # First, so that no playbook brings the version again that is left, wherever this run ends.
    - name: Record which version is left, and why
      ansible.builtin.include_role: {name: versions, tasks_from: leave}
      vars: {versions_running: "{{ __versions_from }}", versions_why: "{{ reason }}"}
      when: __versions_any and __versions_from != __versions_to and not ansible_check_mode

    - name: Record which images hosts run
      ansible.builtin.include_role: {name: images, tasks_from: record}
      vars: {images_recorded: "{{ __versions_to }}"}
      when: __versions_any and not ansible_check_mode

# One zone shows that the version still runs, then two go at a time. Both regions side by side, so the one that serves never waits for the other.
- name: "5 Switch: roll back the zones"
  hosts: "{{ turns | flatten or 'zones' }}"
  become: true
  serial: "{{ rollout_hosts_at_once | default(turns | map('length') | list or 1) }}"
  any_errors_fatal: true
  tags: always
  vars:
    preflight_passed: true
    turns: >-
      {%- set turns, met = {}, [] -%}
      {%- for name in (groups.zones if hostvars is defined and ansible_limit is not defined else []) -%}
      {%- set _ = met.append(hostvars[name].region) -%}
      {%- set _ = turns.setdefault(met.count(met[-1]) // 2, []).append(name) -%}
      {%- endfor -%}
      {{ turns.values() | list }}
  tasks:
    - name: Replace the instances
      ansible.builtin.include_role: {name: app}
      when: "'app' in __versions_behind and not ansible_check_mode"

    - name: Replace the edge
      ansible.builtin.include_role: {name: edge}
      when: "'edge' in __versions_behind and not ansible_check_mode"

    - name: Wait until all are ready
      ansible.builtin.include_role: {name: app, tasks_from: ready}
      when: __versions_behind | length > 0 and not ansible_check_mode

- name: "6 Verify: test as a client"
  hosts: zones
  become: true
  any_errors_fatal: true
  tags: always
  vars: {next_step: "see what `sudo holdfast health` says: every zone has gone back, and to=previous would now mean the version before this one"}
  tasks:
    - name: Read and write as a client, through the public names
      ansible.builtin.include_role: {name: drill, tasks_from: client}
      when: __versions_any

    - name: Record that this version runs
      ansible.builtin.include_role: {name: versions, tasks_from: record}
      vars: {versions_running: "{{ __versions_to }}"}
      when: __versions_any and not ansible_check_mode

- name: "8 Close: release the lock"
  hosts: zones
  become: true
  tags: always
  tasks:
    - name: Close the run
      ansible.builtin.import_role: {name: evidence, tasks_from: close}
