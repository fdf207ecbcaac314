- name: Assert that the service accepts its tokens
  ansible.builtin.assert:
    that: __app_refusal == ''
    fail_msg: "{{ __app_refusal }}."
    quiet: true
  vars:
    __app_refusal: "{{ app_api_tokens | to_json | tokens_problem(app_token_rate_limits) }}"
