# Checks of playbooks/verify.yml that you waive, each with a reason. They still run and are reported, but do not fail
# the playbook.
verify_accepted: {}
