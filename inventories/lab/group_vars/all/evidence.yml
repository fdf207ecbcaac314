# Where runbooks keep their run records, and whether drills, which inject faults, are allowed.
evidence_directory: "{{ lab_state_dir | realpath }}/evidence"
drills_allowed: true
# The lab follows whichever branch is checked out, so a stale checkout is only a warning.
accept_stale_checkout: true
