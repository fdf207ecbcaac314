- name: Run preflight checks
  ansible.builtin.include_tasks: preflight.yml
  when: not preflight_passed | default(false) | bool

- name: Find missing and outdated images
  ansible.builtin.import_tasks: compare.yml

- name: Refill the registry from other hosts
  when: __images_lost | length > 0 and images_holders | length > 0 and not ansible_check_mode
  block:
    - name: Get one image from another host
      ansible.builtin.include_tasks: bring.yml
      loop: "{{ __images_lost }}"
      loop_control:
        loop_var: image
        label: "{{ image.name }}"

    - name: Find images that are still missing
      ansible.builtin.include_tasks: compare.yml

- name: Find images with security updates
  ansible.builtin.include_tasks: refresh.yml
  when: images_refresh | bool

- name: Prepare the base image
  ansible.builtin.include_tasks: base.yml
  when: __images_wanted | length > 0

- name: Build, push and record one image
  ansible.builtin.include_tasks: build.yml
  loop: "{{ images_list | selectattr('name', 'in', __images_wanted) }}"
  loop_control:
    loop_var: image
    label: "{{ image.name }}"
  when: not ansible_check_mode
