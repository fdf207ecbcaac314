# Removes the images that no container and no entry of images.lock.yml or versions.lock.yml uses, from the hosts and the
# registry. `holdfast-deploy upkeep` runs it. Do not build images meanwhile.
#   holdfast-deploy prune_images -i INVENTORY [--check -v]
- name: Remove superseded images
  hosts: zones:operations
  gather_facts: false
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Check that the checkout is current
      ansible.builtin.import_role:
        name: evidence
        tasks_from: checkout

    - name: Check that no runbook is running
      ansible.builtin.import_role:
        name: evidence
        tasks_from: idle

    - name: Remove the images
      ansible.builtin.import_role:
        name: images
        tasks_from: prune
      vars:
        images_in_lock: "{{ images_locked.values() | select('string') | list }}"
        images_kept: "{{ images_in_lock and images_in_lock
          + versions_known | map(attribute='images') | map('dict2items') | flatten | map(attribute='value') | list }}"
        images_registry_is_here: "{{ inventory_hostname == groups.operations | first }}"
