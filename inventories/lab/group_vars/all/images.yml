# The image digest of each service. playbooks/images.yml builds and pushes the images and writes this file.
images_lock_file: "{{ lab_state_dir }}/images.lock.yml"
images_sbom_directory: "{{ lab_state_dir }}/sbom"
