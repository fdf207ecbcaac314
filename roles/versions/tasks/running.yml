# Keeps runbooks that restart the app instances from deploying a new version without a canary. Changes nothing.
- name: Read the running version
  ansible.builtin.import_tasks: look.yml

- name: Check that the host runs the inventory's version
  ansible.builtin.assert:
    that: "'app' not in __versions_here | versions_behind(app_host_version.wanted.version, versions_images)"
    fail_msg: >-
      {{ inventory_hostname }} does not run the inventory's version, {{ app_host_version.wanted.version }}.
      Deploy that first, with `holdfast-deploy run deploy` or `holdfast-deploy site`. Then run this again.
    quiet: true
