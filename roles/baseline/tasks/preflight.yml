- name: Read the host's facts
  ansible.builtin.setup:
    gather_subset: ["!all", "!min", "distribution", "pkg_mgr", "python", "service_mgr"]
  when: ansible_facts.distribution is not defined

- name: Check the operating system, the extra CA certificates and the kernel settings
  assert_all:
    checks:
      - that: ansible_facts.distribution == 'Debian' and ansible_facts.distribution_major_version == '13'
        fail_msg: >-
          {{ inventory_hostname }} runs {{ ansible_facts.distribution }} {{ ansible_facts.distribution_version }};
          Holdfast is tested on Debian 13 only. Install Debian 13 or take the host out of the inventory.

      - that: __baseline_fault == ''
        fail_msg: >-
          baseline_extra_ca_certificates names {{ baseline_extra_ca_certificates }}, which {{ __baseline_fault }}.
          Fix the file, or set '' for none.

      - that: baseline_sysctl | fatal_sysctl | length == 0
        fail_msg: >-
          baseline_sysctl turns off {{ baseline_sysctl | fatal_sysctl | join(', ') }}, which Holdfast's containers need.
          Remove that from baseline_sysctl. The firewall already keeps the host from routing other machines' packets.
  vars:
    __baseline_fault: >-
      {{ '' if baseline_extra_ca_certificates == ''
      else lookup('given_pem', baseline_extra_ca_certificates, want='faults', beside='certificates') }}

- name: Verify that a user who logs in by password also has a key
  baseline_login:
    verify: with_password
  register: __baseline_login

- name: Assert that the user that Ansible connects as keeps its login
  ansible.builtin.assert:
    that: baseline_root_login != 'disable' or __baseline_login.user != 'root'
    fail_msg: >-
      baseline_root_login is disable, but Ansible connects to {{ inventory_hostname }} as root and would be locked out.
      Set ansible_user to a user with a key and sudo, or remove baseline_root_login.
    quiet: true

- name: Read which operators' keys would be removed
  baseline_authorized_keys:
    user: "{{ __baseline_login.user }}"
    operators: "{{ baseline_operators_directory | operator_keys }}"
  register: __baseline_operators
  check_mode: true
  changed_when: false
  diff: false

- name: Verify that the key in use stays
  baseline_login:
    verify: always
    removed: "{{ __baseline_operators.removed }}"
  when: __baseline_operators.removed | length > 0
