- name: Run preflight checks
  ansible.builtin.include_tasks: preflight.yml
  when: not preflight_passed | default(false) | bool

- name: Compare the kernel settings
  baseline_kernel:
    settings: "{{ __baseline_kernel }}"
  register: __baseline_kernel_loaded
  check_mode: true
  changed_when: false

- name: Read the saved kernel settings
  ansible.builtin.command: cat /etc/sysctl.d/60-holdfast.conf
  register: __baseline_kernel_saved
  changed_when: false
  failed_when: __baseline_kernel_saved.rc not in [0, 1]

- name: Note whether the kernel settings are outdated
  ansible.builtin.set_fact:
    baseline_kernel_outdated: >-
      {{ __baseline_kernel_loaded.differs
         or __baseline_kernel_saved.stdout != lookup('rendered', 'sysctl.conf.j2') | trim }}
