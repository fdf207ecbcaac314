- name: Install the programs
  host_files:
    owner: root
    group: root
    files:
      - directory: /etc/holdfast/certificates
        mode: "0755"
      - directory: /usr/local/lib/holdfast
        mode: "0755"
      - dest: /usr/local/lib/holdfast/holdfast_textfile.py
        src: "{{ role_path }}/../_common/module_utils/holdfast_textfile.py"
        mode: "0644"
      - dest: "/usr/local/lib/holdfast/holdfast-certificates-{{ item }}"
        src: "holdfast-certificates-{{ item }}"
        mode: "0755"
        loop: "{{ ['load', 'renew'] + (['serve'] if __pki_distributes else []) }}"
  register: __pki_programs

- name: Write the renewal settings
  ansible.builtin.copy:
    content: "{{ __pki_settings | to_nice_json }}\n"
    dest: /etc/holdfast/certificates/settings.json
    owner: root
    group: root
    mode: "0644"
