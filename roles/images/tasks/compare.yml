- name: Hash each image's sources
  ansible.builtin.import_tasks: sources.yml

- name: Check whether the registry has the recorded images
  ansible.builtin.uri:
    url: >-
      https://{{ images_registry_address }}/v2/holdfast/{{ item.name }}/manifests/{{ images_locked[item.name]
      | split('@') | last }}
    method: HEAD
    url_username: "{{ images_registry_username }}"
    url_password: "{{ images_registry_password }}"
    force_basic_auth: true
    ca_path: /etc/docker/certs.d/{{ images_registry_address }}/ca.crt
    headers:
      Accept: application/vnd.docker.distribution.manifest.v2+json, application/vnd.oci.image.manifest.v1+json
    status_code: [200, 404]
    use_proxy: false
  loop: "{{ images_list | selectattr('name', 'in', images_locked) }}"
  loop_control:
    label: "{{ item.name }}"
  register: __images_present
  check_mode: false

- name: Choose the images to build
  ansible.builtin.set_fact:
    __images_wanted: >-
      {{ images_list | map(attribute='name') | reject('in', __images_up_to_date) | reject('in', __images_rolled_back) }}

- name: Warn about images that are skipped after a rollback
  ansible.builtin.debug:
    msg: >-
      WARNING: the hosts keep their {{ item.key }} image, because its new sources are those of version
      {{ item.value.version }}, which was rolled back at {{ item.value.left.at }} ({{ item.value.left.why }}).
      To retry that version, run:
      holdfast-deploy run deploy -i INVENTORY -e to={{ item.value.version }} -e 'reason="retry after a rollback"'
  loop: "{{ __images_rolled_back | dict2items | rejectattr('key', 'in', __images_up_to_date) }}"
  loop_control:
    label: "{{ item.key }}"
