- name: Check the repository's URL and credentials
  assert_all:
    checks:
      - that: backup_repository is match(__backup_forms[__backup_kind] | default('(?!)'))
        fail_msg: >-
          backup_repository is '{{ backup_repository | regex_replace(':[^:@/]+@', ':***@') }}'.
          Use rest:https://host:port/ (the server that playbooks/backup.yml sets up), s3:https://host/bucket/prefix,
          sftp:user@host:/path or, for a port other than 22, sftp://user@host:port//path. Do not include a password.

      - that:
          - backup_access.s3_key_id | default('') is match('^\S+$')
          - backup_access.s3_secret_key | default('') is match('^\S+$')
        fail_msg: >-
          backup_repository is an S3 bucket, but s3_key_id or s3_secret_key in backup_access of {{ inventory_hostname }}
          is missing or contains whitespace. Create an access key for this host and set both from the vault.
          docs/backup.md lists the permissions it needs.
        when: __backup_kind == 's3'

      - that:
          - backup_access.ssh_key | default('') | trim is match('^-----BEGIN [A-Z ]*PRIVATE KEY-----\s')
          - backup_access.ssh_key | default('') | trim is search('\s-----END [A-Z ]*PRIVATE KEY-----$')
        fail_msg: >-
          backup_repository is on an SSH server, but ssh_key in backup_access of {{ inventory_hostname }}
          is missing or not a complete private key. Create one without a passphrase (ssh-keygen -t ed25519
          -N ''), put it in the vault, and add its .pub to authorized_keys on the server.
        when: __backup_kind == 'sftp'

      - that:
          - backup_access.host_keys | default([]) | length > 0
          - backup_access.host_keys | default([]) | reject('match', __backup_host_key) | length == 0
        fail_msg: >-
          backup_access.host_keys of {{ inventory_hostname }} is empty or malformed:
          {{ backup_access.host_keys | default([]) | join(', ') or 'none' }}. List the public host keys of the
          backup_repository server as they appear in its /etc/ssh/ssh_host_ed25519_key.pub ('ssh-ed25519 AAAA...',
          without a host name, and not a fingerprint). Read them on the server itself: a network scan can be spoofed.
        when: __backup_kind == 'sftp'

- name: Warn that backups may not be append-only
  ansible.builtin.debug:
    msg: "{{ __backup_unchecked[__backup_kind] }}"
  when: __backup_kind in __backup_unchecked
  run_once: true
