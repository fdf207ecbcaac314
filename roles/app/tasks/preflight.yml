- name: Assert that the zone's own nodes are the region's
  ansible.builtin.assert:
    that:
      - app_local_nodes | length > 0
      - app_local_nodes | difference(app_nodes | map(attribute='name')) | length == 0
    fail_msg: >-
      app_local_nodes is '{{ app_local_nodes | join(', ') }}'. Name one or more of the region's nodes
      ({{ app_nodes | map(attribute='name') | join(', ') }}): those of this host.
    quiet: true

- name: Assert that the other region is another one and has the same nodes
  ansible.builtin.assert:
    that:
      - app_peer_nodes | map(attribute='name') | sort == app_nodes | map(attribute='name') | sort
      - app_peer_nodes | map(attribute='address') | intersect(app_nodes | map(attribute='address')) | length == 0
    fail_msg: >-
      app_peer_nodes has {{ app_peer_nodes | map(attribute='name') | sort | join(', ') }},
      app_nodes {{ app_nodes | map(attribute='name') | sort | join(', ') }}. Each node of a region needs its namesake in the other one, on another
      host. Correct regions in the inventory.
    quiet: true
  when: app_peer_nodes | length > 0

- name: Assert that the region has an odd number of nodes, three or more
  ansible.builtin.assert:
    that: app_nodes | length >= 3 and app_nodes | length is not divisibleby 2
    fail_msg: "The region has {{ app_nodes | length }} nodes. Name 3, 5 or 7: fewer survive no loss, an even number survives no more than one less."
    quiet: true

- name: Assert that region and zone are names
  ansible.builtin.assert:
    that: app_region is string and (app_zone is string or app_zone is number) and app_zone is not boolean
    fail_msg: >-
      The region is {{ app_region }} and the zone {{ app_zone }}: YAML makes something else than a name of yes, no, on, off and null, and a number of 1.
      Put the region's name, and a zone's that is one of those words, in quotes wherever the inventory has it.
    quiet: true

- name: Assert that the limits of a container are such
  ansible.builtin.assert:
    that:
      - app_cpus | string is match('^[0-9]+([.][0-9]+)?$')
      - app_memory_limit | string is match('(?i)^[0-9]+([.][0-9]+)? ?([kmgt]i?)?b?$')
    fail_msg: "app_cpus is {{ app_cpus }} and app_memory_limit {{ app_memory_limit }}. Write cores as 1.5 and memory as 256M or 1G."
    quiet: true

- name: Read what the service would refuse at its start
  ansible.builtin.command:
    argv: [env, "PYTHONPATH={{ role_path }}/../../app/src", "{{ ansible_playbook_python }}", "{{ role_path }}/files/refused.py"]
    stdin: "{{ {'settings': __app_settings | from_yaml, 'tokens': app_api_tokens} | to_json }}"
  vars:
    __app_settings: "{{ lookup('ansible.builtin.template', 'app.yaml.j2') | regex_search('(?s)(?<=&settings\n).*?(?=\nservices:)') }}"
  register: __app_refused
  changed_when: false
  check_mode: false
  delegate_to: localhost
  become: false

- name: Assert that the service takes its settings
  ansible.builtin.assert:
    that: __app_refused.stdout == ''
    fail_msg: "{{ __app_refused.stdout }}."
    quiet: true

- name: Assert that no run went back from these settings
  ansible.builtin.include_role: {name: versions, tasks_from: agreed}
  when: versions_known | default([]) | selectattr('left', 'defined') | length > 0

- name: Assert that the secrets are strong
  ansible.builtin.assert:
    that:
      - app_secret_key | length >= 32
      - app_redis_password | length >= 32
      - "[app_secret_key, app_secret_key_previous, app_redis_password] | select('match', '^(<.*>|x+[0-9!]*)$') | length == 0"
    fail_msg: >-
      app_secret_key and app_redis_password need 32 characters or more, and no <...> or xxx of a form that was not filled in. Set vault_app_secret_key and
      vault_redis_node_service_password.
    quiet: true

- name: Assert that the other key of a rotation is strong and another one
  ansible.builtin.assert:
    that: app_secret_key_previous == '' or (app_secret_key_previous | length >= 32 and app_secret_key_previous != app_secret_key)
    fail_msg: app_secret_key_previous needs 32 characters or more and must differ from app_secret_key; leave it empty when no rotation is under way.
    quiet: true

- name: Assert that there is a token for each role
  ansible.builtin.assert:
    that:
      - app_api_tokens | map(attribute='role') | unique | length == 3
      - app_api_tokens | rejectattr('sha256', 'match', '^[0-9a-f]{64}$') | length == 0
    fail_msg: app_api_tokens needs a token for each of read, write and admin, each with its SHA-256 in hexadecimal (holdfast hash-token).
    quiet: true
