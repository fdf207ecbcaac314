# Moves the public names to another region, on this server; a runbook does it on each.
- name: Assert that the region is one of the regions
  ansible.builtin.assert:
    that:
      - dns_failover_region in dns_failover_regions
      - dns_failover_epoch | int >= 1
    fail_msg: >-
      dns_failover_region is {{ dns_failover_region }} and dns_failover_epoch {{ dns_failover_epoch }}; choose a region of
      dns_failover_regions ({{ dns_failover_regions.keys() | join(', ') }}) and an epoch of 1 or higher.
    quiet: true

- name: Have the names moved, or say how far they were
  block:
    - name: Have the provider move the names
      ansible.builtin.include_tasks: "{{ dns_failover_provider }}_point.yml"
  rescue:
    - name: Read what every name server answers now
      dns_failover_ask:
        domain: "{{ dns_failover_domain }}"
        servers: "{{ dns_failover_asked_servers }}"
      register: __dns_failover_left

    - name: Stop here, and say what every name server answers
      ansible.builtin.fail:
        msg: >-
          {{ ansible_failed_result.msg | default('Another name server did not move the names.') }}
          Answered now: {% for a in __dns_failover_left.answers -%}
          {{ a.server }} {{ 'region ' ~ a.region ~ ', epoch ' ~ a.epoch if a.answers else 'nothing' }}{{ '; ' if not loop.last else '.' }}
          {%- endfor %}
          {% if ansible_failed_result.taken_epoch is defined -%}
          If the names shall go to {{ dns_failover_region }} all the same, run playbooks/names.yml, which brings every name server to the highest epoch, then
          start the same runbook again with -e dns_failover_epoch={{ __dns_failover_free }}: it goes on where it was. Each later move needs that argument
          too, with the number that it then names, until the epochs of the regions are above the names' (README of this role).
          {%- elif ansible_failed_result.msg is defined -%}
          Mend this server, run playbooks/names.yml, which brings every name server to the highest epoch, then start the same runbook again:
          it goes on where it was.
          {%- endif %}
      vars:
        __dns_failover_free: >-
          {{ ([ansible_failed_result.taken_epoch | default(0)] + __dns_failover_left.answers | map(attribute='epoch') | list) | max + 1 }}

- name: Verify that this server answers
  ansible.builtin.include_tasks: answers.yml
  when: not ansible_check_mode and __dns_failover_dry_run is undefined

- name: Assert that it answers the new region
  ansible.builtin.assert:
    that:
      - __dns_failover_asked.answers[0].region == dns_failover_region
      - __dns_failover_asked.answers[0].epoch == dns_failover_epoch | int
    fail_msg: >-
      {{ inventory_hostname }} answers region {{ __dns_failover_asked.answers[0].region }}, epoch {{ __dns_failover_asked.answers[0].epoch }}, not
      {{ dns_failover_region }}, {{ dns_failover_epoch }}: somebody else moves the names at this moment. Agree who goes on, then take a higher epoch.
    quiet: true
  when: not ansible_check_mode and __dns_failover_dry_run is undefined
