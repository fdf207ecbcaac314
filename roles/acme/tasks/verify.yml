- name: Fetch the newest certificate
  ansible.builtin.systemd_service:
    name: holdfast-certificates-renew.service
    state: restarted

- name: Verify the edge's certificate against the system's trust store
  ansible.builtin.command: >-
    openssl verify -untrusted /etc/holdfast/edge/public/public.pem /etc/holdfast/edge/public/public.pem
  register: __acme_verified
  changed_when: false
  failed_when: __acme_verified.rc not in [0, 1, 2]

- name: Assert that clients without the private CA can connect
  ansible.builtin.assert:
    that: __acme_verified.rc == 0
    fail_msg: >-
      The edge on {{ inventory_hostname }} has no publicly trusted certificate, so only clients with the private
      CA can connect. On the first name server, `journalctl -u holdfast-acme` shows why; if its address changed,
      update the domain's glue records. Then run `systemctl start holdfast-acme` there, and this command again.
      openssl reported: {{ __acme_verified.stderr_lines[:2] | join(' ') }}
    quiet: true
