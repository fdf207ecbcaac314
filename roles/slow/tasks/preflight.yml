- name: Check that at most one part is named
  ansible.builtin.assert:
    that: slow_out == '' or slow_back == ''
    fail_msg: "out is '{{ slow_out }}' and back is '{{ slow_back }}'. Give only one of them: a run handles one part."
    quiet: true
