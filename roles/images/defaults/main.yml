images_base: debian:trixie-slim
images_base_suite: trixie
images_fixed_versions: []
images_holders: []
images_extra_ca_certificates: ""
images_build_directory: /var/lib/holdfast/build
images_left: []
images_refresh: false
