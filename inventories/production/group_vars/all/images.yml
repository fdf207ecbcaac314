# Minimum versions of Debian packages in the images, on top of Debian's security updates, for example {name: openssl,
# version: 3.5.9-1}. Every build fails until Debian ships that version, so list only packages whose older versions must
# not run.
images_fixed_versions: []

# The Debian base image. If it cannot be pulled, the operations host builds it from Debian packages. If you have a
# registry mirror, name the image there.
images_base: debian:trixie-slim
