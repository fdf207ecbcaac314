- name: Install restic
  ansible.builtin.import_tasks: restic.yml

- name: Pull the image
  host_image:
    name: "{{ backup_image }}"

# site.yml skips this check, because role app has just checked the same image.
- name: Check that the image supports the data format
  data_format_host:
    image: "{{ backup_image }}"
  when: not preflight_passed | default(false) | bool
