"""Derives the recovery kit and the inventory's encrypted backup from a deployment's variables."""

import re
import shlex
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import holdfast_repository as repository
from ansible.errors import AnsibleError
from ansible.module_utils.parsing.convert_bool import boolean

from ..errors import Problem
from ..inventory import inventory_archive
from ..vault import PATH, keys
from ..vault.file import Vault
from ..version import commit

#: Variables that name a file on the control machine, which may lie outside the inventory.
REFERENCED = (
    "backup_ca_file",
    "extra_ca_certificates",
    "edge_certificate_file",
    "edge_key_file",
    "edge_trust_file",
    "logs_forward_ca_file",
)
ADDRESSES = ("ansible_host", "address", "public_address")
SERVER = re.compile(r"\w+:(?:https:)?(?://)?(?:[^@/]+@)?([^:/]+)")
OFF_SITE = "backup_repository to an S3 bucket or SFTP server at another site"


class Deployment:
    def __init__(self, variables: Mapping[str, Any], passwords: list[keys.Key]) -> None:
        self._hostvars, self._groups, self._passwords = variables["hostvars"], variables["groups"], passwords
        self._own = self._hostvars[self._groups["operations"][0]]
        self._directory = Path(self._own["inventory_dir"]).absolute()
        self._url = str(self._own["backup_repository"]) if boolean(self._own["backup_wanted"], strict=False) else ""

    def site(self) -> dict[str, Any]:
        """Describe where the backups are stored.

        `risk` is a warning, which is empty if backups are off-site or disabled. `lost` is true if losing a region would
        also lose the backups.
        """
        if not (server := SERVER.match(self._url)):
            holders = []
        elif self._url.startswith("rest:"):
            holders = self._groups["operations"]
        else:
            holders = [name for name in self._hosts() if server[1] in (name, *map(self._hostvars[name].get, ADDRESSES))]
        if in_regions := [name for name in holders if name in self._groups["zones"]]:
            risk = f"The backups are on {', '.join(in_regions)} and would be lost with its region. Set {OFF_SITE}."
        elif holders:
            risk = (
                f"The backups are on {', '.join(holders)} and would be lost with a region at the same site. "
                f"If so, set {OFF_SITE}."
            )
        else:
            risk = ""
        return {"server": server[1] if server else "", "lost": bool(in_regions), "risk": risk}

    def obstacle(self) -> dict[str, str]:
        """Why the inventory cannot be backed up, as `cause` and `fix`; empty if it can."""
        inventory = shlex.quote(str(self._directory))
        then = f"then run holdfast-deploy site -i {inventory}"
        if not self._url.startswith(tuple(repository.CREDENTIALS)):
            cause = "the backups would be lost with the operations host" if self._url else "backups are turned off"
            return {"cause": cause, "fix": f"set backup_wanted to true and {OFF_SITE}, {then}"}
        if not boolean(self._own.get("state_in_inventory", False), strict=False):
            cause = f"the CA ({self._own['pki_ca_file']}) is outside the inventory, and would be lost with this machine"
            return {"cause": cause, "fix": f"run holdfast-deploy move-state -i {inventory}, {then}"}
        if not self._passwords:
            cause = "there is no vault password to encrypt the inventory with"
            return {"cause": cause, "fix": f"create one with holdfast-deploy vault-password, {then}"}
        try:
            self._key()
        except Problem as problem:
            return {"cause": problem.cause, "fix": problem.fix}
        return {}

    def checklist(self) -> dict[str, Any]:
        """The backup facts that roles/verify checks.

        They are the result of `site()` and, for an S3 or SFTP repository, either `obstacle` (why the inventory cannot
        be backed up) or `digest` (the digest that the stored inventory must have).
        """
        if not self._url.startswith(tuple(repository.CREDENTIALS)):
            return self.site() if self._url else {}
        return self.site() | (
            {"obstacle": obstacle} if (obstacle := self.obstacle()) else {"digest": self.digests()[0]}
        )

    def digests(self) -> list[str]:
        return self._archive().digests()

    def archive(self) -> str:
        """The inventory archive, encrypted with the vault password.

        Every host knows the repository's password, but must not be able to read or forge the inventory.
        """
        return self._key().encrypt(self._archive().dumps()).decode()

    def access(self) -> dict[str, str]:
        """The repository's location and credentials, for holdfast_repository.

        For a `rest:` URL, the location is a directory on the operations host.
        """
        own, kind = self._own, self._url.partition(":")[0]
        directory = own.get("backup_server_directory", "/srv/holdfast/restic")
        found = {
            "repository": directory if kind == "rest" else self._url,
            "repository_password": own["backup_repository_password"],
        }
        for name in repository.CREDENTIALS.get(kind, ()):
            value = own.get("backup_access", {}).get(name, "")
            found[name] = "\n".join(value) if name == "host_keys" else value
        if kind == "s3" and own["backup_ca_file"] and not boolean(own["backup_trusts_system_cas"], strict=False):
            try:
                found["ca"] = Path(own["backup_ca_file"]).expanduser().read_text()
            except OSError as error:
                raise AnsibleError(
                    f"backup_ca_file ({error.filename}) cannot be read: {error.strerror}. Correct its path."
                ) from None
        return {name: str(value) for name, value in found.items()}

    def kit(self) -> dict[str, str]:
        """The fields of the recovery kit, or `cause` and `fix` if the inventory cannot be backed up."""
        if obstacle := self.obstacle():
            return obstacle
        password = self._key().password.decode(errors="replace")
        return {
            "name": self._directory.name,
            "hosts": ", ".join(self._hosts()),
            "vault_password": password,
            **self.access(),
        }

    def _key(self) -> keys.Key:
        store = Path(self._own.get("rotation_store", "")).expanduser()
        return Vault(store if store.is_file() else self._directory / PATH, self._passwords).key()

    def _hosts(self) -> list[str]:
        return sorted({*self._groups["zones"], *self._groups["operations"]})

    def _archive(self) -> inventory_archive.Archive:
        referenced: dict[str, Path] = {}
        for host in self._hosts():
            variables = self._hostvars[host]
            for name in REFERENCED:
                if (value := variables.get(name)) and (
                    path := Path(value).expanduser().absolute()
                ) not in referenced.values():
                    referenced[f"{name}-{host}" if name in referenced else name] = path
        sources = [Path(source).absolute() for source in self._own["ansible_inventory_sources"]]
        try:
            return inventory_archive.Archive.of(self._directory, sources, referenced, self._hosts(), commit())
        except OSError as error:
            raise AnsibleError(
                f"The inventory cannot be backed up: {error.filename}: {error.strerror}. Make it readable."
            ) from None
