# No certificate check: the host queries its own edge, whose certificate may be for another name.
- name: Read the health of each zone's edge
  ansible.builtin.uri:
    url: "{{ item }}/health"
    validate_certs: false
    use_proxy: false
    timeout: 5
  loop: "{{ drill_health_urls }}"
  register: __drill_health
  failed_when: false  # the plan reports an edge that failed
  check_mode: false
