#!/bin/sh
# Tags the app and edge images of this host's containers, and those of the given images that the host has.
# An image that was pulled by digest has no tag, so `docker image prune` would remove it once its containers are replaced.
#   tag.sh [IMAGE@DIGEST...]
set -eu
used=$(docker ps --all --no-trunc --filter label=com.docker.compose.project=holdfast --format '{{.Image}}')
printf '%s\n' "$used" "$@" | sort -u | sed -En 's#^.*/(holdfast/(app|edge))@sha256:(.{12}).*#& \1:\3#p' | while read -r image tag; do
    output=$(docker image tag "$image" "$tag" 2>&1) || case $output in
        *'No such image'*) ;;
        *) echo "$output" >&2; exit 1 ;;
    esac
done
