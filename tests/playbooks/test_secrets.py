"""playbooks/secrets.yml generates every missing secret into an encrypted vault, and replaces none."""

import hashlib
import os
import re
import shutil
import subprocess
from pathlib import Path

import pytest
import yaml
from holdfast_cli.deploy import init

from tests.support import ROOT
from tests.support.init_arguments import ZONES, arguments
from tests.support.loaded_ansible import playbook
from tests.support.loaded_python import ansible_vault, python
from tests.support.programs import succeeded


@pytest.fixture
def workspace(tmp_path):
    """A copy of the production example, with a home and a vault password of its own."""
    shutil.copytree(ROOT / "inventories/production", tmp_path / "inventories/mine")
    (tmp_path / "password").write_text("a vault password for one test\n")
    return tmp_path


def run(workspace: Path, tool: str, *arguments: str, password: str = "password") -> subprocess.CompletedProcess[str]:
    vault = ansible_vault(Path(python()).parent)
    env = {"HOME": str(workspace)} | ({"ANSIBLE_VAULT_PASSWORD_FILE": str(workspace / password)} if password else {})
    if tool == "ansible-playbook":
        return playbook(*arguments, **env)
    return subprocess.run(
        [vault, *arguments], cwd=ROOT, env=os.environ | env, capture_output=True, text=True, timeout=120
    )


def generate(workspace: Path, **options: str) -> subprocess.CompletedProcess[str]:
    return run(
        workspace,
        "ansible-playbook",
        "playbooks/secrets.yml",
        "-i",
        f"{workspace}/inventories/mine",
        "-vvv",
        "--diff",
        **options,
    )


def vault(workspace: Path) -> dict[str, object]:
    shown = succeeded(run(workspace, "ansible-vault", "view", f"{workspace}/inventories/mine/group_vars/all/vault.yml"))
    return yaml.safe_load(shown.stdout)


def required_secrets() -> set[str]:
    """Return the vault variables that the example inventory uses.

    Skips comments, which name credentials that cannot be generated.
    """
    places = [ROOT / "inventories/production", ROOT / "playbooks/group_vars"]
    files = [path.read_text() for place in places for path in place.rglob("*.yml") if path.name != "vault.yml"]
    return set(re.findall(r"\bvault_\w+", re.sub(r"(?m)^\s*#.*$", "", "\n".join(files))))


def test_every_secret_is_generated_strong_encrypted_and_never_printed(workspace):
    done = succeeded(generate(workspace))
    place = workspace / "inventories/mine/group_vars/all/vault.yml"
    assert place.read_text().startswith("$ANSIBLE_VAULT;") and place.stat().st_mode & 0o077 == 0
    stored = vault(workspace)
    assert set(stored) == required_secrets()
    previous = {name for name in stored if name.endswith("_previous")}
    assert len(previous) == 4 and {stored[name] for name in previous} == {""}
    secrets = [value for name, value in stored.items() if name not in previous | {"vault_app_api_tokens"}]
    assert len(set(secrets)) == len(secrets) and all(len(str(value)) >= 32 for value in secrets)
    tokens = {path.name: path for path in (workspace / "holdfast-production/tokens").iterdir()}
    assert all(path.stat().st_mode & 0o077 == 0 and len(path.read_text()) >= 32 for path in tokens.values())
    entries = {t["name"]: t for t in stored["vault_app_api_tokens"]}
    assert {n: t["sha256"] for n, t in entries.items()} == {
        n: hashlib.sha256(path.read_bytes()).hexdigest() for n, path in tokens.items()
    }
    assert {n: (t["role"], t.get("rate_limit")) for n, t in entries.items()} == {
        **{role: (role, None) for role in ("read", "write", "admin")},
        "runbooks": ("write", "unlimited"),
    }
    assert stored["vault_drill_token"] == tokens["runbooks"].read_text()
    shown = done.stdout + done.stderr
    assert not [value for value in [*secrets, *(path.read_text() for path in tokens.values())] if str(value) in shown]


def test_a_single_file_inventory_gets_the_same_secrets(workspace):
    """It has no directory group_vars/all yet. Creating one must not turn off group_vars/all.yml."""
    shutil.rmtree(workspace / "inventories/mine")
    assert init.main(arguments(workspace / "inventories/mine", ZONES), "init") == 0
    (variables := workspace / "inventories/mine/group_vars").mkdir()
    (variables / "all.yml").write_text("app_tfstate: true")
    assert "all.yml" in succeeded(generate(workspace)).stderr
    assert (variables / "all/all.yml").read_text() == "app_tfstate: true"
    assert set(vault(workspace)) == required_secrets() and (workspace / "holdfast-mine/tokens/runbooks").is_file()


def test_the_tokens_of_another_inventory_are_not_reused(workspace):
    """Two inventories share a state directory.

    The second is refused, until the suggested command makes it the tokens' owner.
    """
    shutil.copytree(workspace / "inventories/mine", workspace / "inventories/staging")
    assert (
        run(workspace, "ansible-playbook", "playbooks/secrets.yml", "-i", f"{workspace}/inventories/staging").returncode
        == 0
    )
    done = generate(workspace)
    assert (
        done.returncode == 2
        and "production_state_dir" in done.stdout
        and f"{workspace}/inventories/staging" in done.stdout
    ), done.stdout
    assert not (workspace / "inventories/mine/group_vars/all/vault.yml").exists()
    subprocess.run(re.findall(r"echo \S+ > [\w/.-]+", done.stdout)[-1], shell=True, check=True)
    assert generate(workspace).returncode == 0


@pytest.mark.long
def test_a_clone_is_accepted_but_a_copy_for_other_hosts_is_not(workspace):
    succeeded(generate(workspace))
    copy = shutil.copytree(workspace / "inventories/mine", workspace / "inventories/staging")
    command = ("ansible-playbook", "playbooks/secrets.yml", "-i", str(copy))
    succeeded(run(workspace, *command))
    (copy / "hosts.yml").write_text(re.sub(r"\.(1\d)(?=,?\s+zone:)", r".1\1", (copy / "hosts.yml").read_text()))
    done = run(workspace, *command)
    assert done.returncode == 2 and f"{workspace}/inventories/mine" in done.stdout, done.stdout
    subprocess.run(re.findall(r"echo \S+ > [\w/.-]+", done.stdout)[-1], shell=True, check=True)
    succeeded(run(workspace, *command))


def test_a_second_run_replaces_nothing_and_adds_what_is_missing(workspace):
    assert generate(workspace).returncode == 0
    first = vault(workspace)
    again = generate(workspace)
    assert again.returncode == 0 and re.search(r"changed=0 ", again.stdout), again.stdout[-2000:]
    less = {name: value for name, value in first.items() if name != "vault_registry_password"} | {
        "vault_mine": "my own"
    }
    place = workspace / "inventories/mine/group_vars/all/vault.yml"
    place.write_text(yaml.safe_dump(less))
    assert run(workspace, "ansible-vault", "encrypt", str(place)).returncode == 0
    assert generate(workspace).returncode == 0
    second = vault(workspace)
    assert {name: second[name] for name in less} == less
    assert (
        len(second["vault_registry_password"]) >= 32
        and second["vault_registry_password"] != first["vault_registry_password"]
    )


def write_vault(workspace: Path, text: str, encrypted: bool = True) -> Path:
    """Write a vault as an operator would by hand."""
    place = workspace / "inventories/mine/group_vars/all/vault.yml"
    place.write_text(text)
    if encrypted:
        assert run(workspace, "ansible-vault", "encrypt", str(place)).returncode == 0
    return place


#: A vault as early versions of secrets.yml wrote it, with an operator's manual edits.
FIRST = (
    'vault_registry_password: "a registry password: \\"x\\" {{ 1 }}"\nvault_app_secret_key_previous: ""\n'
    'vault_mine: [1, {"a": null}]\n'
)
DIGITS = "48210937564820193746"


@pytest.mark.parametrize(
    ("encrypted", "text", "kept"),
    [
        pytest.param(True, "---\n# Ask on-call before you change one.\n", {}, marks=pytest.mark.long),
        pytest.param(
            True,
            FIRST,
            {"vault_registry_password": 'a registry password: "x" {{ 1 }}', "vault_mine": [1, {"a": None}]},
            marks=pytest.mark.long,
        ),
        (
            False,
            "\ufeff# Ask on-call before you change one.\r\n"
            f"vault_registry_password: {DIGITS}  # of 2026\r\nvault_app_secret_key:\r\n",
            {"vault_registry_password": DIGITS},
        ),
        (
            False,
            f'{{"vault_registry_password": {DIGITS}, "vault_app_secret_key": null}}',
            {"vault_registry_password": DIGITS},
        ),
    ],
    ids=["comments", "first", "by-hand-on-windows", "json"],
)
def test_a_hand_written_vault_keeps_its_contents(workspace, encrypted, text, kept):
    place = write_vault(workspace, text, encrypted)
    done = succeeded(generate(workspace))
    assert DIGITS not in done.stdout + done.stderr
    stored = vault(workspace)
    assert stored | kept == stored and set(stored) == required_secrets() | set(kept)
    assert all(len(stored[name]) >= 16 for name in required_secrets() if not name.endswith(("_previous", "_tokens")))
    shown = run(workspace, "ansible-vault", "view", str(place)).stdout
    assert ("# Ask on-call before you change one." in shown) == ("#" in text), "the vault's comments must be kept"
    again = generate(workspace)
    assert again.returncode == 0 and re.search(r"changed=0 ", again.stdout), again.stdout[-2000:]


def test_inline_encrypted_values_are_kept(workspace):
    alone = run(
        workspace, "ansible-vault", "encrypt_string", "a password: with 'quotes'", "--name", "vault_registry_password"
    ).stdout
    inside = run(workspace, "ansible-vault", "encrypt_string", "an inner one", "--name", "key").stdout.replace(
        "\n", "\n  "
    )
    write_vault(workspace, f"{alone}# of the other system\nvault_mine:\n  {inside}\n", encrypted=False)
    succeeded(generate(workspace))
    stored = vault(workspace)
    assert stored["vault_registry_password"] == "a password: with 'quotes'" and stored["vault_mine"] == {
        "key": "an inner one"
    }
    assert set(stored) == required_secrets() | {"vault_mine"}


def test_a_password_that_yaml_would_alter_is_rejected_without_being_shown(workspace):
    """Ansible's YAML parser reads a number with a leading zero as octal."""
    place = write_vault(workspace, "# mine\nvault_registry_password: 01234567012345670123\n")
    before = place.read_bytes()
    done = generate(workspace)
    assert done.returncode == 2 and place.read_bytes() == before
    assert re.search(rf"{re.escape(str(place))} .*vault_registry_password .*line 2\b.*quotes", done.stdout), done.stdout
    assert "01234567012345670123" not in done.stdout + done.stderr


#: Each document that shows how to create the vault password -> the prefix that marks a command line in that document.
DOCUMENTS = {"docs/runners.md": "$ ", "inventories/production/README.md": "$ ", "playbooks/secrets.yml": "#   "}


def lines(document: str) -> str:
    """Extract the document's commands that create the vault password."""
    start = DOCUMENTS[document]
    found = [line.removeprefix(start) for line in (ROOT / document).read_text().splitlines() if line.startswith(start)]
    pasted = [line for line in found if "ANSIBLE_VAULT_PASSWORD_FILE" in line]
    assert pasted, document
    return "\n".join(pasted) + "\n"


def paste(document: str, shell: str, home: Path, **more: str) -> str:
    """Run the document's commands that create the vault password, and return the content of the password file."""
    command = lines(document) + 'cat "$ANSIBLE_VAULT_PASSWORD_FILE"'
    env = {"PATH": os.environ["PATH"], "HOME": str(home)} | more
    return subprocess.run(
        [shell, "-c", command], cwd=ROOT, env=env, stdout=subprocess.PIPE, text=True, check=False
    ).stdout


@pytest.mark.parametrize("shell", ["bash", "dash", "zsh"])
@pytest.mark.parametrize("document", DOCUMENTS)
def test_repeating_the_documented_commands_keeps_the_vault_password(tmp_path, document, shell):
    if not shutil.which(shell):
        pytest.skip(f"no {shell} here")
    home = tmp_path / "An Na"
    home.mkdir()
    first = paste(document, shell, home)
    assert re.fullmatch(r"[0-9a-f]{64}\n", first)
    assert [path.stat().st_mode & 0o777 for path in home.iterdir()] == [0o600]
    assert paste(document, shell, home) == first
    # If ANSIBLE_VAULT_PASSWORD_FILE points at another project's password, that file must not be overwritten.
    (home / "theirs").write_text("their password\n")
    assert paste(document, shell, home, ANSIBLE_VAULT_PASSWORD_FILE=str(home / "theirs")) in ("their password\n", first)
    assert (home / "theirs").read_text() == "their password\n" and paste(document, shell, home) == first


@pytest.mark.parametrize("document", DOCUMENTS)
def test_an_empty_file_gets_a_password_and_a_missing_directory_is_not_created(tmp_path, document):
    (tmp_path / ".holdfast-vault-password").touch(0o644)
    first = paste(document, "sh", tmp_path)
    assert len(first) == 65 and (tmp_path / ".holdfast-vault-password").stat().st_mode & 0o777 == 0o600
    stick = tmp_path / "stick/password"
    assert paste(document, "sh", tmp_path, ANSIBLE_VAULT_PASSWORD_FILE=str(stick)) == ""
    assert not stick.parent.exists(), "the directory must not be created: it may belong to an unmounted disk"
    assert paste(document, "sh", tmp_path) == first


@pytest.mark.parametrize("weak", ["short", "please-change-me-now"])
def test_a_placeholder_is_refused(workspace, weak):
    place = workspace / "inventories/mine/group_vars/all/vault.yml"
    place.write_text(f"vault_registry_password: {weak}\n")
    assert run(workspace, "ansible-vault", "encrypt", str(place)).returncode == 0
    before = place.read_bytes()
    done = generate(workspace)
    assert done.returncode == 2 and "vault_registry_password in" in done.stdout and place.read_bytes() == before


def test_a_missing_vault_password_is_reported_with_the_fix(workspace):
    done = generate(workspace, password="")
    assert done.returncode == 2 and "ANSIBLE_VAULT_PASSWORD_FILE" in done.stdout
    assert not (workspace / "inventories/mine/group_vars/all/vault.yml").exists()


def test_a_vault_that_cannot_be_opened_is_left_alone(workspace):
    assert generate(workspace).returncode == 0
    place = workspace / "inventories/mine/group_vars/all/vault.yml"
    before = place.read_bytes()
    (workspace / "other").write_text("another password\n")
    done = generate(workspace, password="other")
    assert done.returncode != 0 and "vault" in (done.stdout + done.stderr).lower() and place.read_bytes() == before


def test_a_wrong_vault_password_stops_preflight_before_any_host_is_contacted(workspace):
    """preflight.yml is read-only, so it is safe to run against this machine.

    As a control, the right password must be accepted.
    """
    assert generate(workspace).returncode == 0
    (workspace / "other").write_text("another password\n")
    inventory, host = f"{workspace}/inventories/mine", "a1.east.example.net"
    preflight = ("ansible-playbook", "playbooks/preflight.yml", "-i", inventory, "--limit", host, "-c", "local")
    refused = run(workspace, *preflight, password="other")
    output = refused.stdout + refused.stderr
    assert refused.returncode != 0 and "ok: [" not in output, output[-2000:]
    assert f"{inventory}/group_vars/all/vault.yml" in output and "ANSIBLE_VAULT_PASSWORD_FILE" in output, output[-2000:]
    opened = run(workspace, *preflight)
    assert "TASK [Gather facts]" in opened.stdout and "ANSIBLE_VAULT_PASSWORD_FILE" not in opened.stdout + opened.stderr
