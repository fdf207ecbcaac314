# The control machine's state directory, with the private CA and the certificates it signed. Keep it outside the checkout, with mode 0700, and back it up:
# without the CA's key, renewing one certificate means reissuing all of them under a new CA. Everyone who runs playbooks needs the same directory, so use one
# control machine.
production_state_dir: "{{ lookup('ansible.builtin.env', 'HOME') }}/holdfast-production"
