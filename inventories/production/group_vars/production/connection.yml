# SSH connection settings. Host keys are checked: before the first run, add them to ~/.ssh/known_hosts from a trusted
# source (the console or the provider's API), not from the network. The first run records them in the inventory's
# known_hosts for other operators. Do not disable the check: the vault's secrets would go to any machine that answers.
ansible_user: admin
# This user must be able to become root. If sudo needs a password, pass --ask-become-pass.
