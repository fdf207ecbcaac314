# New keys and certificates for every service of the host, whatever the old ones' age. Key and certificate change
# together, in one step.
- name: Run preflight checks
  ansible.builtin.include_tasks: preflight.yml
  when: not preflight_passed | default(false) | bool

- name: Install the renewal programs
  ansible.builtin.import_tasks: install.yml

- name: Distribute the CA bundle
  ansible.builtin.import_tasks: trust.yml

- name: Stage new keys
  community.crypto.openssl_privatekey:
    path: "/etc/holdfast/tls/{{ item.name }}/new.key"
    type: ECC
    curve: secp256r1
    regenerate: always
    owner: "{{ item.owner }}"
    group: root
    mode: "0400"
  loop: "{{ pki_certificates }}"
  loop_control:
    label: "{{ item.name }}"

- name: Stage the new certificates
  ansible.builtin.import_tasks: issue.yml
  vars:
    __pki_stem: new

# The lock keeps the renewal timer from running during the switch.
- name: Switch to the new keys and certificates
  ansible.builtin.command: flock /etc/holdfast/tls sh -c 'mv new.key tls.key && mv new.crt tls.crt'
  args:
    chdir: "/etc/holdfast/tls/{{ item.name }}"
  loop: "{{ pki_certificates }}"
  loop_control:
    label: "{{ item.name }}"
  changed_when: true
