# Applies the tokens to the deployed containers, whatever image and settings the inventory has.
- name: Write the tokens and wait until the instances use them
  app_tokens:
    content: "{{ __app_tokens | to_nice_json }}"
    state: reloaded
  register: __app_reloaded

- name: Restart the instances whose image cannot reload, on one host at a time
  app_tokens:
    content: "{{ __app_tokens | to_nice_json }}"
    state: applied
  throttle: 1
  when: not __app_reloaded.confirmed and not ansible_check_mode
