"""`holdfast-deploy move-state`: move the CA and the runbooks' token from the state directory into the inventory.

Each step is atomic and is skipped once done, and the deployment works between any two of them. The old CA directory is
renamed last, and nothing is deleted.
"""

import json
import os
import re
import shlex
import shutil
import subprocess
from dataclasses import dataclass
from pathlib import Path

from holdfast.options import Parser
from holdfast_ops import paths
from holdfast_ops.errors import Problem
from holdfast_ops.files import write_atomically
from holdfast_ops.inventory import team
from holdfast_ops.vault import token_hash

from .. import playbook
from ..progress import Report
from . import vault_options
from .inventory import evaluate

#: A script that exits with 0 if the key in argv[1] is encrypted with the passphrase on standard input. It runs in a
#: subprocess, because this process may lack the cryptography package.
DECRYPT = """import sys; from cryptography.hazmat.primitives.serialization import load_pem_private_key
load_pem_private_key(open(sys.argv[1], "rb").read(), sys.stdin.buffer.read())"""
NEXT = """
The CA is now {inventory}/pki/ca.pem; point clients on this machine to it. Next:
  1. Copy each operator's public key, including yours, to {inventory}/operators/NAME.pub.
  2. Run {name} site {options}.
     It installs those keys, records the hosts' keys, and sends the run records to the monitors.
  3. Commit and push the inventory. Then you can delete {old}/pki.moved and {old}/tokens/runbooks."""


@dataclass(frozen=True)
class State:
    """The paths and secrets that the inventory's variables currently resolve to."""

    inventory: Path
    state_directory: Path
    ca_file: Path
    ca_key_file: Path
    token_file: Path
    ca_passphrase: str
    token_hashes: list[str]
    token_in_vault: bool

    @property
    def ca_has_moved(self) -> bool:
        return (self.ca_file, self.ca_key_file) == (self.inventory / "pki/ca.pem", self.inventory / "pki/ca.key")


def main(arguments: list[str], name: str, environment: dict[str, str]) -> int:
    """Run `move-state`. `name` is the program name to show in messages. Raises Problem."""
    parser = Parser(f"{name} move-state", description=__doc__.splitlines()[0].partition(": ")[2])
    parser.add_argument("-i", "--inventory", required=True, help="the inventory; no host is contacted")
    vault_options.add_to(parser)
    given = parser.parse_args(arguments)
    options = ["-i", given.inventory, *vault_options.as_arguments(given)]
    retry_command = f"{name} move-state {shlex.join(options)}"
    state = _read(options, environment)
    files = _checked_ca(state)
    token = "" if state.token_in_vault else _accepted_token(state)
    report = Report("move-state", 3, state.state_directory / "log")
    try:
        with report.step("Store the runbooks' token in the vault") as step:
            if token:
                secrets = environment | {
                    "HOLDFAST_GIVEN_SECRETS": json.dumps({"vault_drill_token": token}),
                    "ANSIBLE_NOCOLOR": "1",
                }
                playbook.play(
                    report, step, [f"{paths.ROOT}/playbooks/secrets.yml", *options], retry_command, env=secrets
                )
            elif not state.token_in_vault:
                step.note = "not found"
        with report.step("Copy the CA into the inventory"):
            _copy(files, state.inventory / "pki")
        with report.step("Switch the inventory to them"):
            _unset(
                state.inventory,
                ["pki_ca_file", "pki_ca_key_file"] + ["drill_authorization_file"] * bool(token or state.token_in_vault),
            )
            team.pin_command(state.inventory, given.inventory, name)
            _retire_old_ca(_read(options, environment), retry_command)
    except Problem as problem:
        report.fail(problem)
        return problem.code
    except OSError as error:
        raise Problem(
            f"cannot write {error.filename or state.inventory}: {error.strerror}",
            f"fix that, then run {retry_command} again",
        ) from None
    except KeyboardInterrupt:
        print(f"\nInterrupted. To resume, run: {retry_command}")
        return 130
    if not (token or state.token_in_vault):
        rotate = (
            f"{name} run rotate_secrets {shlex.join(options)} -e only=tokens -e stage=use -e 'reason=\"replace a lost "
            "token\"'"
        )
        cause = f"the CA has moved, but {state.token_file} is missing or is not among vault_app_api_tokens"
        raise Problem(cause, f"restore that file, or replace all tokens with {rotate}. Then run {retry_command} again")
    print(NEXT.format(inventory=state.inventory, old=state.state_directory, name=name, options=shlex.join(options)))
    return 0


def _read(options: list[str], environment: dict[str, str]) -> State:
    found = evaluate("state_found", ["state"], options, environment)
    if found is None:
        raise Problem("the inventory cannot be read", f"{paths.DEPLOY} preflight {shlex.join(options)} shows why")
    found |= {key: Path(found[key]) for key, kind in State.__annotations__.items() if kind is Path}
    return State(**found)


def _checked_ca(state: State) -> dict[str, bytes]:
    """Read and check the CA's files, and return their contents by path below pki/.

    Includes the files of a rotation in progress, but not issued certificates, which are on the hosts.
    """
    if not state.token_hashes:
        raise Problem(
            f"{state.inventory} has no vault with vault_app_api_tokens",
            "deploy it with site; it has no state to move yet",
        )
    others = {f"rotation/{path.name}": path for path in state.ca_key_file.parent.glob("rotation/*.*")}
    others |= {path.name: path for path in state.ca_key_file.parent.glob("acme.*")}
    try:
        files = {
            name: path.read_bytes()
            for name, path in ({"ca.pem": state.ca_file, "ca.key": state.ca_key_file} | others).items()
        }
    except OSError as error:
        fix = (
            "run this on the machine that deployed the inventory, "
            "or set production_state_dir to a copy of its state directory"
        )
        raise Problem(f"cannot read {error.filename}: {error.strerror}", fix) from None
    decrypt = [f"{paths.VENV}/bin/python", "-c", DECRYPT, str(state.ca_key_file)]
    done = subprocess.run(decrypt, input=state.ca_passphrase, capture_output=True, encoding="utf-8")
    if done.returncode != 0:
        # how cryptography rejects a key or passphrase
        if not any(error in done.stderr for error in ("ValueError", "TypeError")):
            raise Problem.of(f"cannot check {state.ca_key_file}", done)
        cause = (
            f"{state.ca_key_file} is not a key encrypted with this inventory's pki_ca_passphrase. Nothing was changed"
        )
        raise Problem(cause, "set production_state_dir to the state directory of this inventory")
    target = state.inventory / "pki"
    if target.exists() and any(
        not (target / name).is_file() or (target / name).read_bytes() != data for name, data in files.items()
    ):
        cause = f"{target} exists and differs from the CA in use, {state.ca_key_file.parent}. Nothing was changed"
        raise Problem(cause, f"move {target} out of the inventory, then run this again")
    return files


def _accepted_token(state: State) -> str:
    """The runbooks' token. Empty if its file is missing or the service would reject it."""
    token = state.token_file.read_text(errors="replace").strip() if os.access(state.token_file, os.R_OK) else ""
    return token if token_hash(token) in state.token_hashes else ""


def _copy(files: dict[str, bytes], target: Path) -> None:
    """Create `target` atomically, because playbooks use the directory as soon as it exists."""
    if target.exists():
        return
    draft = target.with_name(".pki.new")
    shutil.rmtree(draft, ignore_errors=True)
    for name, data in files.items():
        (draft / name).parent.mkdir(mode=0o700, exist_ok=True)
        write_atomically(draft / name, data, 0o644 if name.endswith(".pem") else 0o600)
    draft.rename(target)


def _unset(inventory: Path, variables: list[str]) -> None:
    """Comment out one-line settings, such as those of the example inventory, so that the defaults apply."""
    setting = re.compile(
        rf"^( *)((?:{'|'.join(variables)}) *[:=] *[^\s>|&].*(?:\n|\Z))(?!\1 +[^\s#])".encode(), re.MULTILINE
    )
    for file in team.variable_files(inventory):
        text, count = setting.subn(rb"\1# Now in the inventory (move-state): \2", file.read_bytes())
        if count:
            write_atomically(file.resolve(), text, file.stat().st_mode & 0o777)


def _retire_old_ca(state: State, retry_command: str) -> None:
    """Rename the old CA directory, so that a checkout from before the move cannot keep signing with a CA that was since
    replaced.
    """
    if not state.ca_has_moved or (
        state.token_in_vault and state.token_file != state.state_directory / "runbooks.token"
    ):
        cause = (
            "the inventory still sets pki_ca_file, pki_ca_key_file or drill_authorization_file, "
            "so the old files stay in use"
        )
        raise Problem(cause, f"remove those variables, then run {retry_command} again")
    old, moved = state.state_directory / "pki", state.state_directory / "pki.moved"
    is_the_copied_one = (old / "ca.key").is_file() and (old / "ca.key").read_bytes() == state.ca_key_file.read_bytes()
    if is_the_copied_one and not moved.exists() and not old.samefile(state.inventory / "pki"):
        old.rename(moved)
