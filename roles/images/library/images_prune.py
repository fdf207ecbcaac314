#!/usr/bin/python
"""Removes Holdfast's superseded images from a host and, on the registry's host, from the registry.

Only images from Holdfast's registry and its restore drill images are considered.

Returns:
    removed (list): The names of the removed images.
"""

from __future__ import annotations

import json
import urllib.error
from pathlib import Path
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.urls import open_url

ARGUMENT_SPEC = {
    "registry": {"type": "str", "required": True},  # address and port of the registry
    "keep": {"type": "list", "elements": "str", "required": True},  # images to keep, by digest
    "username": {"type": "str"},  # The registry's user. If given, the removed images are deleted from the registry too.
    "password": {"type": "str", "no_log": True},
    "ca_file": {"type": "path"},  # the registry's CA
}

#: Names the current restore drill image, which role backup builds on the host.
BACKUP_SETTINGS = Path("/etc/holdfast/backup_server/settings.json")


def superseded(images: list[dict[str, Any]], registry: str, keep: set[str]) -> dict[str, list[str]]:
    """Returns {image ID: names} for Holdfast's images that can be removed.

    `images` is the output of `docker image inspect`. `keep` has the IDs, digests and tags to keep.
    """
    found = {}
    for image in images:
        digests = [name for name in image["RepoDigests"] or [] if name.startswith(f"{registry}/holdfast/")]
        names = digests or [name for name in image["RepoTags"] or [] if name.startswith("holdfast/restore:")]
        if names and not keep & {image["Id"], *(name.rpartition("@")[2] for name in names)}:
            found[image["Id"]] = names
    return found


def delete_manifest(name: str, params: dict[str, Any]) -> None:
    repository, _, digest = name.partition("/")[2].partition("@")
    url = f"https://{params['registry']}/v2/{repository}/manifests/{digest}"
    login = {"url_username": params["username"], "url_password": params["password"], "force_basic_auth": True}
    try:
        open_url(url, method="DELETE", ca_path=params["ca_file"], use_proxy=False, timeout=60, **login)
    except urllib.error.HTTPError as error:
        if error.code != 404:
            raise


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC, supports_check_mode=True)

    def docker(*arguments: str) -> str:
        return str(module.run_command(["docker", *arguments], check_rc=True)[1])

    def inspect(kind: str, *listing: str) -> list[dict[str, Any]]:
        ids = sorted(set(docker(kind, "ls", "--quiet", "--no-trunc", *listing).split()))
        return list(json.loads(docker(kind, "inspect", *ids))) if ids else []

    keep = {name.rpartition("@")[2] for name in module.params["keep"]} | {
        one["Image"] for one in inspect("container", "--all")
    }
    if BACKUP_SETTINGS.exists():
        keep.add(json.loads(BACKUP_SETTINGS.read_text())["image"])
    unused = superseded(inspect("image"), module.params["registry"], keep)
    for image, names in () if module.check_mode else unused.items():
        # Delete from the registry first. It cannot list untagged images, so after a failure a later run finds the image
        # only by its local copy.
        for name in (name for name in names if "@" in name and module.params["username"]):
            try:
                delete_manifest(name, module.params)
            except OSError as error:
                module.fail_json(
                    msg=f"Cannot delete {name} from the registry: {error}. Check systemctl status docker-registry."
                )
        docker("image", "rm", "--force", image)
    module.exit_json(changed=bool(unused), removed=[name for names in unused.values() for name in names])


if __name__ == "__main__":
    main()
