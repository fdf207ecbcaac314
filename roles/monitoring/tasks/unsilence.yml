- name: Collect the fired alerts and expire the silences, except for a region that the drill took down
  monitoring_alerts:
    monitors: "{{ monitoring_asked | map(attribute='address') | list }}"
    username: "{{ monitoring_username }}"
    password: "{{ monitoring_password }}"
    ca_file: "{{ monitoring_ca_file }}"
    since: "{{ monitoring_since }}"
    awaited: "{{ __monitoring_awaited }}"
    unsilence: "{{ monitoring_silenced | difference([monitoring_away]) }}"
    silence: "{{ [monitoring_away] | select | list }}"
    seconds: "{{ monitoring_away_seconds | int }}"
    reason: "{{ monitoring_silence_reason }}"
  register: __monitoring_result
  delegate_to: localhost
  become: false
  run_once: true
  when: &asked monitoring_asked | length > 0 and not ansible_check_mode

- name: Record which alerts fired
  ansible.builtin.set_stats:
    data:
      holdfast_evidence:
        facts:
          alerts_fired_after_seconds: "{{ __monitoring_result.fired }}"
  run_once: true
  when: *asked

- name: Assert that the fault would have paged on-call
  ansible.builtin.assert:
    that: __monitoring_result.missed | length == 0
    fail_msg: >-
      {{ __monitoring_result.missed | join(' and ') }} did not fire, so this fault would not have paged anyone.
      Alerts that fired: {{ __monitoring_result.fired }}.
      To check the monitors, run holdfast-deploy verify -i {{ inventory_dir | quote }}
    quiet: true
  run_once: true
  when: *asked
