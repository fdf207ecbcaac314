# Rotates the CA, on the control machine. pki_ca_file holds the signing CA, followed by the other trusted CA. The
# stages:
#   accept: the old CA signs, the new one is trusted too; use: the new one signs, the old one is trusted too; drop: the
#   new one alone.
- name: Check the order of the stages
  ansible.builtin.import_tasks: ca_stage_preflight.yml

- name: Advance the CA rotation
  delegate_to: localhost
  become: false
  block:
    - name: Create the rotation directory
      ansible.builtin.file:
        path: "{{ __pki_rotation }}"
        state: directory
        mode: "0700"
      register: __pki_place

    - name: Create the new CA
      ansible.builtin.import_tasks: ca.yml
      vars:
        __pki_new_ca_file: "{{ __pki_place.path }}/new.pem"
        __pki_new_ca_key_file: "{{ __pki_place.path }}/new.key"
      when: pki_ca_stage == 'accept'

    # Each file is replaced atomically. The files that a retry needs are removed last.
    - name: Switch the CA's files
      ansible.builtin.command:
        argv:
          - sh
          - -euc
          - "{{ __pki_ca_steps[pki_ca_stage] }}"
          - sh
          - "{{ pki_ca_file | realpath }}"
          - "{{ pki_ca_key_file | realpath }}"
        chdir: "{{ __pki_rotation }}"
      changed_when: true
      when: pki_ca_stage != 'use' or __pki_stage_reached != 'use'
