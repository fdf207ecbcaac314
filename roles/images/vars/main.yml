# Where the control machine packs an image's sources before they go to the operations host.
__images_archive: >-
  {{ lookup('ansible.builtin.env', 'TMPDIR')
  | default('/tmp', true) }}/holdfast-{{ image.name }}-{{ __images_hashes[image.name][:12] }}.tar.gz

# Make the scanners fail only for vulnerabilities that have a fix.
__images_scanner_arguments:
  trivy: [image, --quiet, --exit-code, "1", --ignore-unfixed, --severity, "HIGH,CRITICAL"]
  grype: [--quiet, --only-fixed, --fail-on, high]

__images_header: "# Which image each service runs, by digest. Written by playbooks/images.yml.\n"

# Images whose current sources belong to a rolled-back version. They are not rebuilt, so that the rollback stays in
# effect.
__images_rolled_back: "{{ __images_hashes | rolled_back_sources(images_locked, images_left) }}"

# Images that are in the registry and were built from the current sources.
__images_up_to_date: "{{ __images_present.results | current_images(images_locked, __images_hashes) }}"

# For compare.yml: images that are missing although their sources and the registry's address match the lock file.
__images_lost_names: "{{ __images_wanted | lost_images(images_locked, __images_hashes, images_registry_address) }}"
__images_lost: "{{ images_list | selectattr('name', 'in', __images_lost_names) | list }}"

# The command that runs files/inspect.sh in a container. Callers append the image.
__images_shell:
  - docker
  - run
  - --rm
  - --interactive
  - --user=65534
  - --read-only
  - --tmpfs=/tmp
  - --cap-drop=ALL
  - --network
  - host
  - --cpus=1
  - --memory=1g
  - --pids-limit=128
  - --security-opt=no-new-privileges
  - --entrypoint
  - sh

# After refresh.yml: the output of files/inspect.sh per image, and the resulting updates.
__images_contents: >-
  {{ __images_inspected.results | default([]) | selectattr('rc', 'eq', 0)
  | items2dict(key_name='item', value_name='stdout') }}
__images_updates: "{{ __images_up_to_date | image_updates(images_locked, images_left, __images_contents) }}"
