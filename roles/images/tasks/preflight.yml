- name: Check the images' sources
  assert_all:
    checks:
      - that: (item.context ~ '/Dockerfile') is file
        fail_msg: >-
          images_list: {{ item.context }}/Dockerfile of the image {{ item.name }} does not exist on the control machine.
        loop: "{{ images_list }}"

      - that: __images_fault == ''
        fail_msg: >-
          images_extra_ca_certificates names {{ images_extra_ca_certificates }}, which {{ __images_fault }}.
          Fix the file, or set '' for none.
  vars:
    __images_fault: >-
      {{ '' if images_extra_ca_certificates == ''
      else lookup('given_pem', images_extra_ca_certificates, want='faults', beside='certificates') }}
