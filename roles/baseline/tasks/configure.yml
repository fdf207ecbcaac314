- name: Trust the extra CA certificates
  ansible.builtin.import_tasks: extra_ca.yml

- name: Apply the kernel settings
  ansible.builtin.include_tasks: kernel.yml
  when: baseline_kernel_outdated | default(true)
