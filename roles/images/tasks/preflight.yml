- name: Assert that every image has a Dockerfile
  ansible.builtin.assert:
    that: (item.context ~ '/Dockerfile') is file
    fail_msg: >-
      images_list: {{ item.context }}/Dockerfile of the image {{ item.name }} does not exist on the control machine.
    quiet: true
  loop: "{{ images_list }}"
  loop_control:
    label: "{{ item.name }}"

- name: Assert that the extra CA certificates can be read on the control machine
  ansible.builtin.assert:
    that: __images_fault == ''
    fail_msg: >-
      images_extra_ca_certificates names {{ images_extra_ca_certificates }}, which {{ __images_fault }}.
      Fix the file, or set '' for none.
    quiet: true
  vars:
    __images_fault: >-
      {{ '' if images_extra_ca_certificates == ''
      else lookup('given_pem', images_extra_ca_certificates, want='faults', beside='certificates') }}
