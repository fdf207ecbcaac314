# The lab's hosts are containers on a shared kernel, which does not accept audit rules from them.
audit_owns_kernel: false
