- name: Read the installed certificates
  ansible.builtin.slurp:
    src: /etc/holdfast/tls/{{ item.name }}/tls.crt
  loop: "{{ pki_endpoints }}"
  loop_control:
    label: "{{ item.name }}"
  register: __pki_installed

# Check over the network, because a service may still hold the old certificate after its file was replaced. The served
# certificate must be the newest one, and must verify against the signing CA alone.
- name: Verify the served certificates from another host
  ansible.builtin.command:
    cmd: bash -euo pipefail
    stdin: |
      # Ignore the exit code: a node that requires a client certificate closes the connection,
      # which races with s_client.
      look() { openssl s_client -connect {{ item.address }}:{{ item.port }} -servername {{
         inventory_hostname }} < /dev/null 2> /dev/null || true; }
      shown=$(look | openssl x509)
      signed='{{ __pki_installed.results[__pki_index].content | b64decode | trim }}'
      test "$(openssl x509 -noout -fingerprint -sha256 <<< "$shown")" \
        = "$(openssl x509 -noout -fingerprint -sha256 <<< "$signed")"
      openssl verify -CAfile <(openssl x509 <<< '{{ lookup("given_pem", pki_ca_file) }}') <<< "$shown"
      openssl x509 -noout -serial <<< "$shown"
  loop: "{{ pki_endpoints }}"
  loop_control:
    label: "{{ item.name }} {{ item.address }}:{{ item.port }}"
    index_var: __pki_index
  register: __pki_shown
  changed_when: false
  check_mode: false
  until: __pki_shown.rc == 0
  retries: 10
  delay: 1
  delegate_to: "{{ pki_seen_from }}"
