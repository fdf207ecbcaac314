# Rotates the CA, on the control machine. pki_ca_file holds the CA that signs, and then the one that is trusted beside it:
#   accept: the old CA signs, the new one is trusted too; use: the new one signs, the old one is trusted too; drop: the new one alone.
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
      vars: {__pki_made_file: "{{ __pki_place.path }}/new.pem", __pki_made_key_file: "{{ __pki_place.path }}/new.key"}
      when: pki_ca_stage == 'accept'

    # Each file is replaced in one step, and what is needed to begin again goes last.
    - name: Switch the CA's files
      ansible.builtin.command:
        argv: [sh, -euc, "{{ __pki_ca_steps[pki_ca_stage] }}", sh, "{{ pki_ca_file | realpath }}", "{{ pki_ca_key_file | realpath }}"]
        chdir: "{{ __pki_rotation }}"
      changed_when: true
      when: pki_ca_stage != 'use' or __pki_stage_reached != 'use'
