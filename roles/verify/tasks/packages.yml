# Read the packages from the running containers, because the lock file may name an image that is not rolled out yet.
- name: List the Python packages of each running app image
  ansible.builtin.shell: |
    set -e -o pipefail
    docker ps --no-trunc --filter name=^app_ --filter status=running --format '{% raw %}{{.Image}} {{.Names}}{% endraw
       %}' |
      sort --unique --key=1,1 | while read -r _ name; do
        docker exec "$name" find /opt/holdfast/lib -name '*.dist-info'
      done
  args:
    executable: /bin/bash
  register: __verify_listing
  changed_when: false
  failed_when: false  # an error fails the checklist item, with the reason as evidence
  check_mode: false

- name: Scan the Python packages
  verify_packages:
    listing: "{{ __verify_listing }}"
    scanner: "{{ verify_scanner }}"
    database: "{{ verify_advisory_directory }}"
    ignored: "{{ verify_ignored_advisories }}"
  register: __verify_packages
  delegate_to: localhost
  become: false
  throttle: 1  # an offline scan loads the whole database
