# kernel.yml makes the settings permanent.
- name: Load the kernel settings on trial
  baseline_kernel:
    settings: "{{ __baseline_kernel }}"
    trial: true
