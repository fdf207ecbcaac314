argument_specs:
  main: &main
    short_description: >-
      Images built from this repository's Dockerfiles, pushed to the private registry and recorded by digest
    options:
      images_list:
        type: list
        elements: dict
        required: true
        description: The images to build.
        options:
          name:
            type: str
            required: true
            description: Name of the image and of its entry in the lock file.
          context:
            type: path
            required: true
            description: Directory on the control machine with the Dockerfile.
          version:
            type: str
            description: The build argument VERSION, for the image's label.
      images_registry_address:
        type: str
        required: true
        description: Address and port of the registry the images are pushed to.
      images_registry_username:
        type: str
        required: true
        description: User of the registry.
      images_registry_password:
        type: str
        required: true
        description: That user's password.
      images_lock_file: &lock_file
        type: path
        required: true
        description: File on the control machine in which the images' digests are recorded.
      images_locked: &locked
        type: dict
        required: true
        description: Current contents of the lock file.
      images_sbom_directory:
        type: path
        required: true
        description: Directory on the control machine for a CycloneDX bill of materials of each image.
      images_fixed_versions:
        type: list
        elements: dict
        default: []
        description: Minimum versions of Debian packages in images, in addition to Debian's security updates.
        options:
          name:
            type: str
            required: true
            description: Name of the binary package.
          version:
            type: str
            required: true
            description: Minimum version. Images without the package are not affected.
      images_holders:
        type: list
        elements: str
        default: []
        description: Other hosts of the inventory, which may have images that a new registry lacks.
      images_base:
        type: str
        default: debian:trixie-slim
        description: Debian base image. It is pulled, or built from packages if no public registry is reachable.
      images_base_suite:
        type: str
        default: trixie
        description: Debian suite of the base image when it is built from packages.
      images_extra_ca_certificates:
        type: path
        default: ""
        description: PEM file on the control machine with private CAs to trust during builds; empty for none.
      images_build_directory:
        type: path
        default: /var/lib/holdfast/build
        description: Directory on the build host for the sources.
      images_left:
        type: list
        elements: dict
        default: []
        description: >-
          Versions that were rolled back, as recorded by role versions. Their sources are not rebuilt while another
          image is recorded.
      images_refresh:
        type: bool
        default: false
        description: Whether to also rebuild recorded images that have pending Debian security updates.
  preflight: *main
  prune:
    short_description: Remove superseded images from the host and the registry
    options:
      images_kept:
        type: list
        elements: str
        required: true
        description: Images to keep, by digest, in addition to those that containers use.
      images_registry_is_here:
        type: bool
        default: false
        description: Whether the host runs the registry and the builds.
  record:
    short_description: Pin other images in the lock file, for a rollback
    options:
      images_lock_file: *lock_file
      images_locked: *locked
      images_recorded:
        type: dict
        required: true
        description: >-
          The entries to pin, as a version from versions_file. `images` maps names to images, and `sources` to their
          source hashes where known.
  check:
    short_description: Write an image's SBOM, and fail if it has a package with a known vulnerability
    options:
      images_checked:
        type: dict
        required: true
        description: The image.
        options:
          name:
            type: str
            required: true
            description: Name of the bill of materials.
          reference:
            type: str
            required: true
            description: The image's name in the host's Docker Engine.
      images_sbom_directory:
        type: path
        required: true
        description: Directory on the control machine for the bill of materials.
