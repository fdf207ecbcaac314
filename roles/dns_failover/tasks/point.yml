# Points the DNS records at another region on this server. Runbooks run it on every name server.
- name: Check the region and epoch
  ansible.builtin.assert:
    that:
      - dns_failover_region in dns_failover_regions
      - dns_failover_epoch | int >= 1
    fail_msg: >-
      dns_failover_region is {{ dns_failover_region }} and dns_failover_epoch is {{ dns_failover_epoch }}; choose a
      region from dns_failover_regions ({{ dns_failover_regions.keys() | join(', ') }}) and an epoch of 1 or higher.
    quiet: true

- name: Update the DNS records
  block:
    - name: Apply the change through the provider
      ansible.builtin.include_tasks: "{{ dns_failover_provider }}_point.yml"
  rescue:
    - name: Query every name server
      dns_failover_ask:
        domain: "{{ dns_failover_domain }}"
        servers: "{{ __dns_failover_asked_servers }}"
      register: __dns_failover_left

    - name: Fail and report what each name server answers
      ansible.builtin.fail:
        msg: >-
          {{ ansible_failed_result.msg | default('The DNS change failed.') }} Current answers:
          {% for a in __dns_failover_left.answers -%} {{ a.server }} {{ 'region ' ~ a.region ~ ', epoch ' ~ a.epoch
          if a.answers else 'nothing' }}{{ '; ' if not loop.last else '.' }} {%- endfor %}
          {% if ansible_failed_result.taken_epoch is defined -%} To point DNS at {{ dns_failover_region }}
          anyway, run playbooks/names.yml, which brings every name server to the highest epoch, then
          resume by running the same runbook with -e dns_failover_epoch={{ __dns_failover_free }}.
          Later DNS changes will ask for this argument too, until the region epoch has passed the DNS epoch.
          {%- elif ansible_failed_result.msg is defined -%} Fix this server, run playbooks/names.yml, which brings every
          name server to the highest epoch, then run the same runbook again to resume. {%- endif %}
      when: ansible_failed_task is defined  # skip hosts that did not fail: any_errors_fatal runs the rescue on them too
      vars:
        __dns_failover_free: >-
          {{ ([ansible_failed_result.taken_epoch | default(0)]
          + __dns_failover_left.answers | map(attribute='epoch') | list) | max + 1 }}

- name: Verify this server's answers
  ansible.builtin.include_tasks: answers.yml
  when: not ansible_check_mode and __dns_failover_dry_run is undefined

- name: Check that it returns the new region
  ansible.builtin.assert:
    that:
      - __dns_failover_asked.answers[0].region == dns_failover_region
      - __dns_failover_asked.answers[0].epoch == dns_failover_epoch | int
    fail_msg: >-
      {{ inventory_hostname }} answers region {{ __dns_failover_asked.answers[0].region }}, epoch
      {{ __dns_failover_asked.answers[0].epoch }}, not {{ dns_failover_region }}, {{ dns_failover_epoch }}: someone else
      is changing DNS right now. Agree who continues, then use a higher epoch.
    quiet: true
  when: not ansible_check_mode and __dns_failover_dry_run is undefined
