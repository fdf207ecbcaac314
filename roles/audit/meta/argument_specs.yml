argument_specs:
  main: &main
    short_description: Record permission and configuration changes with auditd
    options:
      audit_owns_kernel:
        type: bool
        default: true
        description: >-
          Whether the host has its own kernel. A container cannot load rules: they are only written, auditd stays off,
          and the checklist reports it.
  preflight: *main
