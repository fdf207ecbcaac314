- name: Trust the extra CA certificates
  ansible.builtin.import_tasks: extra_ca.yml

- name: Read the current kernel settings
  ansible.builtin.command:
    argv:
      - sysctl
      - --all
      - --pattern
      - "^({{ __baseline_kernel | map('regex_escape') | map('replace', '\\*', '[^.]+') | join('|') }})$"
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
