# Expires the silences that drills have left. It never fails, because monitors that are down must not hold up a
# recovery.
- name: Expire the silences of drills
  monitoring_alerts:
    monitors: "{{ monitoring_asked | map(attribute='address') | list }}"
    username: "{{ monitoring_username }}"
    password: "{{ monitoring_password }}"
    ca_file: "{{ monitoring_ca_file }}"
    unsilence: "{{ monitoring_silenced }}"
    resolve_seconds: "{{ monitoring_resolve_seconds | int }}"
  register: __monitoring_expired
  failed_when: false  # the next task warns
  delegate_to: localhost
  become: false
  run_once: true
  when: monitoring_asked | length > 0 and not ansible_check_mode

- name: Warn that a silence may be left
  ansible.builtin.debug:
    msg: >-
      WARNING: a drill's silence may still be active; `sudo amtool silence query` on a monitor shows it.
      {{ __monitoring_expired.msg }}
  run_once: true
  when: __monitoring_expired.msg is defined
