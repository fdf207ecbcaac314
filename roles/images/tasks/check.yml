# Writes the SBOM of one local image (images_checked: {name, reference}) and checks it for known vulnerabilities.
- name: List the image's packages and pending updates
  ansible.builtin.command:
    argv: >-
      {{ __images_shell + [images_checked.reference, '-s', '--'] + images_fixed_versions | map(attribute='name')
      | zip(images_fixed_versions | map(attribute='version')) | map('join', '=') | list }}
    stdin: "{{ lookup('ansible.builtin.file', role_path ~ '/files/inspect.sh') }}"
  register: __images_held
  changed_when: false
  until: __images_held.rc in [0, 3]
  retries: 2
  delay: 5

- name: Read the image ID
  community.docker.docker_image_info:
    name: "{{ images_checked.reference }}"
  register: __images_identity

- name: Create the SBOM directory
  ansible.builtin.file:
    path: "{{ images_sbom_directory }}"
    state: directory
    mode: "0755"
  delegate_to: localhost
  become: false

- name: Write the image's SBOM
  ansible.builtin.copy:
    content: |
      {{ __images_held.stdout_lines | cyclonedx(images_checked.name, __images_identity.images[0].Id)
         | to_nice_json(indent=1) }}
    dest: "{{ images_sbom_directory }}/{{ images_checked.name }}.cdx.json"
    mode: "0644"
  delegate_to: localhost
  become: false

- name: Assert that no package has a known vulnerability
  ansible.builtin.assert:
    that: __images_unsafe == []
    fail_msg: >-
      The image {{ images_checked.name }} contains vulnerable packages: {{ __images_unsafe | join('; ') }}. Nothing
      was pushed. For a Debian update, rerun `holdfast-deploy images -i INVENTORY` to build with the newest packages.
      For an entry in images_fixed_versions, wait for Debian's package, or remove the entry and record why.
    quiet: true
  vars:
    __images_unsafe: >-
      {{ __images_held.stdout_lines | select('match', 'pending\t|below\t')
         | map('regex_replace', '^\w+\t(.+)\t(.+)\t(.+)$', '\1 \2 (needs \3)') }}

- name: Check whether trivy or grype is installed
  ansible.builtin.command: sh -c 'command -v trivy || command -v grype || true'
  register: __images_scanner
  changed_when: false

- name: Scan the image
  ansible.builtin.command:
    argv: >-
      {{ [__images_scanner.stdout] + __images_scanner_arguments[__images_scanner.stdout | basename]
      + [images_checked.reference] }}
  changed_when: false
  when: __images_scanner.stdout != ''
