"""The lab's second operator, who has an empty home directory, a clone, the vault password and an SSH key of their
own.
"""

import shutil
from pathlib import Path

import yaml
from holdfast_ops import paths

from tests.support.git_clones import clone, commit
from tests.support.lab.clients import play
from tests.support.lab.regions import runbook
from tests.support.programs import succeeded

#: Give the colleague a separate state directory and known_hosts. Setting $HOME is not enough, because ssh ignores it.
SETTINGS = {
    "production_state_dir": "~/holdfast-clone",
    "ansible_ssh_common_args": "-o UserKnownHostsFile=/dev/null -o IdentitiesOnly=yes",
    "accept_stale_checkout": False,
}


class Colleague:
    """An operator with a stale clone, which lacks the last commit that was deployed to the standby."""

    def __init__(self, place: Path) -> None:
        home, origin = place / "home", place / "origin"
        home.mkdir()
        shutil.copytree(paths.DEPLOYMENT, origin)
        (origin / "group_vars/all/team.yml").write_text(yaml.safe_dump(SETTINGS))
        commit(origin)
        self.inventory, self.evidence = clone(origin, place / "clone"), home / "holdfast-clone/evidence"
        self.environment = {
            "HOME": str(home),
            "ANSIBLE_VAULT_PASSWORD_FILE": str(shutil.copy(paths.VAULT_PASSWORD, place)),
            "HOLDFAST_SSH_KEY": str(paths.SSH_KEY.with_name("colleague")),
            "SSH_AUTH_SOCK": "",
        }
        (origin / "group_vars/all/team.yml").write_text(yaml.safe_dump(SETTINGS | {"accept_stale_checkout": True}))
        commit(origin)
        succeeded(play("playbooks/names.yml", "--limit=lab-dr1", inventory=origin, **self.environment))

    def runbook(self, name: str, **variables: object):
        return runbook(
            name, evidence=self.evidence, machine={"inventory": self.inventory, **self.environment}, **variables
        )
