# Whether the host has its own kernel, so that auditd can record changes to users and permissions. Set to false only for
# containers.
audit_owns_kernel: true
