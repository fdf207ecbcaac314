# Sets versions_target, and versions_outdated_images: the images that this host still needs. Run after choose.yml, once
# the host has the target version's variables. Changes nothing.
- name: Resolve the host's target version
  ansible.builtin.include_role:
    name: app
    tasks_from: version

# A rollout cannot enable the state backend: it skips unchanged edges and instances, and its automatic rollback would be
# refused if the running image lacks the backend.
- name: Check that this run does not turn on the state backend
  ansible.builtin.assert:
    that: app_host_version.given.tfstate | default(true) or not app_host_version.wanted.tfstate
    fail_msg: >-
      app_tfstate is true, but the state backend is off on {{ inventory_hostname }}, and a runbook cannot turn it on.
      Run `holdfast-deploy site -i INVENTORY` first, or set app_tfstate to false until this run has finished.
    quiet: true

- name: Check its image, if the host has it
  ansible.builtin.include_role:
    name: app
    tasks_from: compatible

- name: Determine which images the host needs
  ansible.builtin.set_fact:
    __versions_wanted: "{{ app_host_version.wanted }}"
    versions_outdated_images: >-
      {{ __versions_here | versions_behind(app_host_version.wanted.version, versions_images) }}

- name: Determine the target version and the first host
  ansible.builtin.set_fact:
    versions_target: >-
      {{ versions_requested or (__versions_all_wanted | versions_made(versions_images, versions_locked)) }}
    versions_rollout_needed: "{{ __versions_changed | length > 0 }}"
    versions_canary_host: "{{ __versions_changed | select('in', versions_serving) | first | default('') }}"
  vars:
    __versions_changed: >-
      {{ ansible_play_hosts | map('extract', hostvars) | rejectattr('versions_outdated_images', 'eq', [])
      | map(attribute='inventory_hostname') | list }}
  run_once: true

- name: Show the plan
  ansible.builtin.debug:
    msg: "{{ __versions_lines }}"
  run_once: true
