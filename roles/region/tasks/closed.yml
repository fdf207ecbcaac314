# Nobody is served by this region, as its own hosts see it: the other one may not see them. Gives the fact __region_closed_below, an epoch that is above all
# that they have seen. Changes nothing.
- name: Read whether this region serves
  ansible.builtin.command:
    argv: "{{ __region_open_plan }}"
  register: __region_open_said
  changed_when: false
  check_mode: false
  failed_when: false  # a host that cannot say it is no answer, and the assertion below needs one

- name: Record what they say
  ansible.builtin.set_fact:
    __region_said: "{{ __region_open_said.stdout | from_json if __region_open_said.rc in [0, 6] else {} }}"

- name: Assert that it does not
  ansible.builtin.assert:
    that: __region_all_said | selectattr('serves') | length == 0 and (__region_all_said | length > 0 or region_accept_unreached | bool)
    fail_msg: >-
      {{ region ~ ' serves' if __region_all_said else 'No host of ' ~ region ~ ' can say whether ' ~ region ~ ' serves' }}. Nothing was changed.
      {{ 'If ' ~ region_other ~ ' cannot see that, mend the network between them; if ' ~ region_other ~ ' shall take over, runbooks/dr_failover.yml -e to='
         ~ region_other if __region_all_said else 'Look there with `holdfast health`; if it serves nobody: -e accept_unfenced=' ~ region }}.
    quiet: true
  run_once: true

- name: Record an epoch that is free there
  ansible.builtin.set_fact:
    __region_closed_below: "{{ __region_all_said | map(attribute='epoch') | max | default(0, true) if __region_all_said else 0 }}"
