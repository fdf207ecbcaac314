---
# Variables that several role scenarios need. create.yml adds the host `instance` and its instance_* variables.
all:
  vars:
    firewall_admin_networks: ["{{ instance_gateway }}"]
    pki_ca_file: "{{ instance_state_directory }}/pki/ca.pem"
    pki_ca_key_file: "{{ instance_state_directory }}/pki/ca.key"
    pki_ca_passphrase: passphrase-for-molecule
    pki_subject_alternative_names: ["DNS:instance", "IP:{{ ansible_host }}", "IP:127.0.0.1"]
    registry_username: holdfast
    registry_password: registry-password-for-molecule
    docker_engine_registry_address: "{{ ansible_host }}:5000"
    docker_engine_registry_username: "{{ registry_username }}"
    docker_engine_registry_password: "{{ registry_password }}"
    docker_engine_registry_ca_file: "{{ pki_ca_file }}"
    images_registry_address: "{{ docker_engine_registry_address }}"
    images_registry_username: "{{ registry_username }}"
    images_registry_password: "{{ registry_password }}"
    images_lock_file: "{{ instance_state_directory }}/images.lock.yml"
    images_locked: >-
      {{ lookup('ansible.builtin.file', images_lock_file) | from_yaml if images_lock_file is file else {} }}
    images_sbom_directory: "{{ instance_state_directory }}/sbom"
