- name: Write the extra CA certificates
  ansible.builtin.copy:
    content: "{{ lookup('given_pem', baseline_extra_ca_certificates) }}"
    dest: /usr/local/share/ca-certificates/holdfast-extra.crt
    owner: root
    group: root
    mode: "0644"
  when: baseline_extra_ca_certificates != ''
  notify: Reload the CA certificates

- name: Read the current kernel settings
  ansible.builtin.command:
    argv: [sysctl, --all, --pattern, "^({{ __baseline_kernel | map('regex_escape') | map('replace', '\\*', '[^.]+') | join('|') }})$"]
  register: __baseline_kernel_current
  changed_when: false
  check_mode: false

- name: Write the kernel settings
  ansible.builtin.template:
    src: sysctl.conf.j2
    dest: /etc/sysctl.d/60-holdfast.conf
    owner: root
    group: root
    mode: "0644"

- name: Reload the kernel settings
  ansible.builtin.command:
    argv: [sysctl, --load, /etc/sysctl.d/60-holdfast.conf]
  changed_when: true
  when: __baseline_kernel_wrong | length > 0
