- name: Find the other zones
  ansible.builtin.import_tasks: find_zones.yml

- name: Test connections before the change
  ansible.builtin.import_tasks: connect_from_zones.yml

- name: Begin the step
  ansible.builtin.import_tasks: begin_step.yml

- name: Repair what was changed by hand
  ansible.builtin.include_role:
    name: inspection
    tasks_from: repair
    rolespec_validate: false
  when: inspection_found.differences | default([]) | length > 0

- name: Try the kernel settings
  ansible.builtin.include_role:
    name: baseline
    tasks_from: kernel_trial
  when: baseline_kernel_outdated | default(false)

# Docker's configuration depends on a kernel setting.
- name: Reconfigure Docker
  ansible.builtin.include_role:
    name: docker_engine
    tasks_from: reconfigure
  when: docker_engine_outdated is defined and (docker_engine_outdated or baseline_kernel_outdated | default(false))

- name: Replace the certificates
  ansible.builtin.include_role:
    name: pki
    tasks_from: replace
  when: pki_outdated | default(false)

- name: Test connections after the change
  ansible.builtin.import_tasks: connect_from_zones.yml

- name: Check the host before the next one changes
  ansible.builtin.import_role:
    name: safeguards
    tasks_from: end
    rolespec_validate: false

- name: Keep the kernel settings
  ansible.builtin.include_role:
    name: baseline
    tasks_from: kernel
  when: baseline_kernel_outdated | default(false)
