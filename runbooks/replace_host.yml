# An empty host takes the place of one, under the same name: in the region that serves, in the standby, or for operations. Run it twice where the old one lives.
#
# When to use: a host is lost with its disk, or its machine is to be exchanged.
# When not to use: the host comes back with its disk (start it, then playbooks/zones.yml); only its node lost data (restore_node.yml); a whole region is lost
# (docs/regions.md, "Hosts that are lost for good").
# Users see: nothing. Until the new node votes, losing one more of three stops the CP face.
# Duration: half a minute to take the old one out; about six minutes for the new one, and a minute more for each 500,000 keys.
# Inverse: playbooks/zones.yml (starts an old host again that was taken out, if it shall stay)
# Command: ansible-playbook runbooks/replace_host.yml -i inventories/<env> -e host=lab-b1 -e 'reason="its board is broken"'
#
# 1. The old host still answers at the address of the inventory: this takes it out of service without a failed request, and ends. Exchange the machine.
# 2. Put the new host's SSH key into known_hosts and, if it has another address, that into the inventory (ansible_host, and regions where you list them).
#    An old host that still runs at its old address is taken out of service first.
# 3. Run the same command. It does what playbooks/site.yml does, and all hosts learn of the new one. Interrupted: the same command goes on.
# confirm=<host> where nobody sits at a terminal.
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
          - right: "{{ host | default('') in groups.zones + groups.operations }}"
            say: >-
              Give -e host=<one of {{ (groups.zones + groups.operations) | unique | join(', ') }}>; host is '{{ host | default('') }}'. A node name
              such as db_g1 is ambiguous, as each region has one. Nothing was changed.

    - name: Assert that the host answers, with a key that is known
      ansible.builtin.import_role: {name: region, tasks_from: login}
      run_once: true

- name: "1 Open: take the lock"
  hosts: &all zones:operations
  become: true
  tags: always
  tasks:
    - name: Open the run and take the lock
      ansible.builtin.import_role: {name: evidence, tasks_from: open}

    - name: Assert that Ansible can work on the host
      ansible.builtin.assert:
        that: host in ansible_play_hosts
        fail_msg: "{{ host }} answers to SSH, and Ansible cannot work there: it needs the inventory's user and key, sudo and Python. Nothing was changed."
        quiet: true
      run_once: true

- name: "2 Preflight: plan the replacement"
  hosts: *all
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Check the client's token and CA certificate
      ansible.builtin.import_role: {name: drill, tasks_from: credentials}

    - name: Read which part each node plays, and which region serves
      ansible.builtin.include_role: {name: redis_node, tasks_from: observe}
      when: inventory_hostname in groups.zones

    - name: Assert that the host can be replaced
      ansible.builtin.import_role: {name: upkeep, tasks_from: replacement}

    - name: Assert that its region serves without it
      ansible.builtin.include_role: {name: upkeep, tasks_from: others}
      vars: {upkeep_nodes: "{{ __upkeep_plan.nodes }}"}
      when: __upkeep_plan.votes and inventory_hostname == __upkeep_plan.asked

    - name: Read whether the old host still runs at its old address
      ansible.builtin.include_role: {name: upkeep, tasks_from: before}
      vars: {upkeep_nodes: "{{ __upkeep_plan.nodes }}"}
      when: __upkeep_plan.before != '' and inventory_hostname == __upkeep_plan.asked

- name: "2 Preflight: check the inventory"
  ansible.builtin.import_playbook: ../playbooks/preflight.yml

- name: "3 Confirm: review the plan"
  hosts: &host "{{ host | default('none_given', true) }}"
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Show the plan and have the host typed
      ansible.builtin.import_role: {name: evidence, tasks_from: confirm}
      vars:
        evidence_name: "{{ host }}"
        evidence_plan: "{{ __upkeep_steps }}"

- name: "4 Prepare: mark the new host"
  hosts: *host
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Note on the empty host whose place it takes
      ansible.builtin.include_role: {name: upkeep, tasks_from: begin}
      vars: {upkeep_work: replace}
      when: not __upkeep_plan.lives

- name: "5 Switch: drain the old host"
  hosts: *host
  become: true
  any_errors_fatal: true
  tags: always
  vars: {redis_node_only: "{{ upkeep_nodes }}"}
  tasks:
    - name: Renew the lock, and record what is replaced
      ansible.builtin.import_role: {name: evidence, tasks_from: record}
      vars: {evidence_facts: {replaced: "{{ host }}", old_one_lives: "{{ __upkeep_plan.lives }}"}}

    - name: Take the old host out of service, without a failed request
      ansible.builtin.include_role: {name: upkeep, tasks_from: drain}
      when: __upkeep_plan.lives and __upkeep_plan.nodes | length > 0 and not ansible_check_mode

    - name: Take it out of service at its old address
      ansible.builtin.include_role: {name: upkeep, tasks_from: drain}
      vars: {ansible_host: "{{ __upkeep_plan.before }}"}
      when: not ansible_check_mode and hostvars[__upkeep_plan.asked or inventory_hostname].__upkeep_before_runs | default(false)

- name: "5 Switch: stop if the old host is still in place"
  hosts: *all
  become: true
  tags: always
  tasks:
    - name: End here where the old host lives, as an empty one has to take its place
      when: __upkeep_plan.lives
      block:
        - name: Say what comes next
          ansible.builtin.debug:
            msg: >-
              {{ host }} is out of service. Switch it off, put the empty one in its place and its SSH key into known_hosts, then run the same command again.
              If it shall stay after all: playbooks/zones.yml starts it again.
          run_once: true

        - name: Close the run
          ansible.builtin.include_role: {name: evidence, tasks_from: close}

# What site.yml does. A long part must not let the lock grow old.
- name: "5 Switch: set up the host"
  ansible.builtin.import_playbook: ../playbooks/hosts.yml

- name: "5 Switch: renew the lock after host setup"
  hosts: *all
  become: true
  tags: always
  tasks:
    - &renew
      name: Renew the lock
      ansible.builtin.import_role: {name: evidence, tasks_from: renew}

- name: "5 Switch: images"
  ansible.builtin.import_playbook: ../playbooks/images.yml

- name: "5 Switch: renew the lock after images"
  hosts: *all
  become: true
  tags: always
  tasks: [*renew]

- name: "5 Switch: start the zone"
  ansible.builtin.import_playbook: ../playbooks/zones.yml

- name: "5 Switch: renew the lock after the zone"
  hosts: *all
  become: true
  tags: always
  tasks: [*renew]

- name: "5 Switch: DNS"
  ansible.builtin.import_playbook: ../playbooks/names.yml

- name: "5 Switch: backups"
  ansible.builtin.import_playbook: ../playbooks/backup.yml

- name: "5 Switch: monitoring"
  ansible.builtin.import_playbook: ../playbooks/monitoring.yml

- name: "6 Verify: check replication"
  hosts: zones
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Assert that the copies of its nodes follow them again
      ansible.builtin.include_role: {name: upkeep, tasks_from: back}
      when: __upkeep_plan.votes and inventory_hostname != host and upkeep_nodes | intersect(__upkeep_plan.nodes) | length > 0 and not ansible_check_mode

- name: "6 Verify: check the new host"
  hosts: *host
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Assert that the host does its part
      ansible.builtin.include_role: {name: upkeep, tasks_from: back}
      when: __upkeep_plan.nodes | length > 0 and not ansible_check_mode

    - name: Read and write as a client, through the public names
      ansible.builtin.include_role: {name: drill, tasks_from: client}

    - name: Note that it has taken the old one's place
      ansible.builtin.include_role: {name: upkeep, tasks_from: done}

- name: "8 Close: release the lock"
  hosts: *all
  become: true
  tags: always
  tasks:
    - name: Close the run
      ansible.builtin.import_role: {name: evidence, tasks_from: close}
