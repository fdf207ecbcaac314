# Run before edge.yml, which fetches and verifies the restored chain. The client still orders a new certificate as soon
# as it can.
- name: Create the client's state directory
  ansible.builtin.file:
    path: /var/lib/holdfast-acme
    state: directory
    mode: "0755"

- name: Restore the certificate chain unless one was ordered since
  ansible.builtin.copy:
    content: "{{ acme_restored_chain }}"
    dest: /var/lib/holdfast-acme/chain.pem
    mode: "0644"
    force: false
