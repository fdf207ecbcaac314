# The file comes last, so that a reboot undoes a setting that the kernel rejects or that cuts SSH off.
- name: Load the kernel settings
  baseline_kernel:
    settings: "{{ __baseline_kernel }}"
  register: __baseline_kernel_loaded

- name: Save the kernel settings for the next boot
  host_files:
    files:
      - dest: /etc/sysctl.d/60-holdfast.conf
        template: sysctl.conf.j2
        owner: root
        group: root
        mode: "0644"
