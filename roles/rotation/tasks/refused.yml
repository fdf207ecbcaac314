# Verifies that each old secret is rejected. Also tries the new one, because a service that rejects everything would
# prove nothing.
- name: Try the old and the new passwords on the nodes
  ansible.builtin.command:
    cmd: docker exec --interactive {{ item.0 }} redis-cli
    stdin: |
      auth {{ item.1.name }} "{{ item.1.old | regex_replace('(["\\])', '\\\1') }}"
      auth {{ item.1.name }} "{{ item.1.new | regex_replace('(["\\])', '\\\1') }}"
  loop: "{{ rotation_nodes | product(__rotation_users) }}"
  loop_control:
    label: "{{ item.0 }} {{ item.1.name }}"
  register: __rotation_passwords
  changed_when: false
  failed_when: __rotation_passwords.stdout is not defined  # the next task checks the replies, which no_log would hide
  no_log: true

- name: Report a node that accepts the old password or rejects the new one
  ansible.builtin.fail:
    msg: >-
      {{ __rotation_wrong[0].item[0] }} should answer WRONGPASS to the old password of user
      {{ __rotation_wrong[0].item[1].name }} and OK to the new one. It replied: {{ (__rotation_wrong[0].stdout ~ ' '
      ~ __rotation_wrong[0].stderr) | regex_replace(', with args.*') | split | join(' ') }}
  vars:
    __rotation_wrong: "{{ __rotation_passwords.results
      | rejectattr('stdout', 'match', '(?s)WRONGPASS .*\nOK\\s*$') | list }}"
  when: __rotation_wrong | length > 0

- name: Verify that the edges reject the old tokens and accept the new ones
  ansible.builtin.uri:
    url: "{{ item.0 }}/read/rotation"
    headers:
      Authorization: "Bearer {{ item.1.value }}"
    ca_path: "{{ rotation_ca_file }}"
    # 403: the token is valid, but limited to other keys
    status_code: "{{ [401] if item.1.old else [200, 403, 404, 503] }}"
    use_proxy: false
  loop: "{{ rotation_urls | product(__rotation_tokens) }}"
  loop_control:
    label: "{{ item.0 }} {{ item.1.key }}"
  vars:
    __rotation_tokens: >-
      {{ rotation_store_result.retired.tokens | dict2items | map('combine', {'old': true})
         + rotation_store_result.tokens | dict2items | map('combine', {'old': false}) }}
  no_log: true
  delegate_to: localhost
  become: false

- name: List the running app containers
  ansible.builtin.command: docker ps --format {% raw %}'{{.Names}}'{% endraw %} --filter name=^app_
  register: __rotation_containers
  changed_when: false
  when: rotation_urls | length > 0

- name: Verify that the containers have only the new SECRET_KEY
  ansible.builtin.command:
    cmd: docker exec {{ item }} sh -c 'sha256sum < /run/secrets/secret_key; ls /run/secrets'
  loop: "{{ __rotation_containers.stdout_lines | default([]) }}"
  register: __rotation_keys
  changed_when: false
  failed_when: >-
    __rotation_keys.rc != 0 or rotation_store_result.given.app_secret_key | hash('sha256') not in __rotation_keys.stdout
    or 'secret_key_previous' in __rotation_keys.stdout
  when: "'app_secret_key' in rotation_store_result.retired and rotation_urls | length > 0"

# Run on a host, because the control machine may have no access to the registry.
- name: Verify that the registry rejects the old password and accepts the new one
  ansible.builtin.uri:
    url: "https://{{ rotation_registry_address }}/v2/"
    url_username: "{{ rotation_registry_username }}"
    url_password: "{{ rotation_store_result[item.of].registry_password }}"
    force_basic_auth: true
    ca_path: /etc/docker/certs.d/{{ rotation_registry_address }}/ca.crt
    status_code: "{{ item.status }}"
    use_proxy: false
  loop:
    - {label: old, of: retired, status: 401}
    - {label: new, of: given, status: 200}
  loop_control:
    label: "{{ item.label }}"
  when: rotation_registry_address != '' and 'registry_password' in rotation_store_result.retired
