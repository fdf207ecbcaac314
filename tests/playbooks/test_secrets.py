"""playbooks/secrets.yml: one command, every secret, encrypted, none replaced."""

import hashlib
import os
import re
import shutil
import subprocess
from pathlib import Path

import pytest
import yaml
from holdfast_cli.deploy import init
from init_arguments import ZONES, arguments
from loaded_ansible import ROOT, playbook
from loaded_python import ansible_vault, python
from programs import succeeded


@pytest.fixture
def mine(tmp_path):
    """A copy of the production example, with a home and a vault password of its own."""
    shutil.copytree(ROOT / "inventories/production", tmp_path / "inventories/mine")
    (tmp_path / "password").write_text("a vault password for one test\n")
    return tmp_path


def run(mine: Path, tool: str, *arguments: str, password: str = "password") -> subprocess.CompletedProcess[str]:
    vault = ansible_vault(Path(python()).parent)
    env = {"HOME": str(mine)} | ({"ANSIBLE_VAULT_PASSWORD_FILE": str(mine / password)} if password else {})
    if tool == "ansible-playbook":
        return playbook(*arguments, **env)
    return subprocess.run([vault, *arguments], cwd=ROOT, env=os.environ | env, capture_output=True, text=True, timeout=120)


def make(mine: Path, **options: str) -> subprocess.CompletedProcess[str]:
    return run(mine, "ansible-playbook", "playbooks/secrets.yml", "-i", f"{mine}/inventories/mine", "-vvv", "--diff", **options)


def vault(mine: Path) -> dict[str, object]:
    shown = succeeded(run(mine, "ansible-vault", "view", f"{mine}/inventories/mine/group_vars/all/vault.yml"))
    return yaml.safe_load(shown.stdout)


def wanted() -> set[str]:
    """Every secret that the example refers to; not the keys of servers elsewhere, which it shows in comments and nobody here can make."""
    places = [ROOT / "inventories/production", ROOT / "playbooks/group_vars"]
    files = [path.read_text() for place in places for path in place.rglob("*.yml") if path.name != "vault.yml"]
    return set(re.findall(r"\bvault_\w+", re.sub(r"(?m)^\s*#.*$", "", "\n".join(files))))


def test_one_command_makes_every_secret_encrypted_strong_and_unseen(mine):
    done = succeeded(make(mine))
    place = mine / "inventories/mine/group_vars/all/vault.yml"
    assert place.read_text().startswith("$ANSIBLE_VAULT;") and place.stat().st_mode & 0o077 == 0
    held = vault(mine)
    assert set(held) == wanted()
    previous = {name for name in held if name.endswith("_previous")}
    assert len(previous) == 4 and {held[name] for name in previous} == {""}
    secrets = [value for name, value in held.items() if name not in previous | {"vault_app_api_tokens"}]
    assert len(set(secrets)) == len(secrets) and all(len(str(value)) >= 32 for value in secrets)
    tokens = {path.name: path for path in (mine / "holdfast-production/tokens").iterdir()}
    assert all(path.stat().st_mode & 0o077 == 0 and len(path.read_text()) >= 32 for path in tokens.values())
    entries = {t["name"]: t for t in held["vault_app_api_tokens"]}
    assert {n: t["sha256"] for n, t in entries.items()} == {n: hashlib.sha256(path.read_bytes()).hexdigest() for n, path in tokens.items()}
    assert {n: (t["role"], t.get("rate_limit")) for n, t in entries.items()} == {
        **{role: (role, None) for role in ("read", "write", "admin")},
        "runbooks": ("write", "unlimited"),
    }
    assert held["vault_drill_token"] == tokens["runbooks"].read_text()
    shown = done.stdout + done.stderr
    assert not [value for value in [*secrets, *(path.read_text() for path in tokens.values())] if str(value) in shown]


def test_an_inventory_of_one_file_gets_the_same(mine):
    """It has no directory for a vault."""
    shutil.rmtree(mine / "inventories/mine")
    assert init.main(arguments(mine / "inventories/mine", ZONES), "init") == 0
    succeeded(make(mine))
    assert set(vault(mine)) == wanted() and (mine / "holdfast-mine/tokens/runbooks").is_file()


def test_the_tokens_of_another_inventory_are_not_taken_over(mine):
    """Both name the same state directory. The advice for tokens that do belong to the inventory is followed as printed."""
    shutil.copytree(mine / "inventories/mine", mine / "inventories/staging")
    assert run(mine, "ansible-playbook", "playbooks/secrets.yml", "-i", f"{mine}/inventories/staging").returncode == 0
    done = make(mine)
    assert done.returncode == 2 and "production_state_dir" in done.stdout and f"{mine}/inventories/staging" in done.stdout, done.stdout
    assert not (mine / "inventories/mine/group_vars/all/vault.yml").exists()
    subprocess.run(re.findall(r"echo \S+ > [\w/.-]+", done.stdout)[-1], shell=True, check=True)
    assert make(mine).returncode == 0


def test_a_second_run_replaces_nothing_and_adds_what_is_missing(mine):
    assert make(mine).returncode == 0
    first = vault(mine)
    again = make(mine)
    assert again.returncode == 0 and re.search(r"changed=0 ", again.stdout), again.stdout[-2000:]
    less = {name: value for name, value in first.items() if name != "vault_registry_password"} | {"vault_mine": "my own"}
    place = mine / "inventories/mine/group_vars/all/vault.yml"
    place.write_text(yaml.safe_dump(less))
    assert run(mine, "ansible-vault", "encrypt", str(place)).returncode == 0
    assert make(mine).returncode == 0
    second = vault(mine)
    assert {name: second[name] for name in less} == less
    assert len(second["vault_registry_password"]) >= 32 and second["vault_registry_password"] != first["vault_registry_password"]


def begin(mine: Path, text: str, encrypted: bool = True) -> Path:
    """A vault that somebody began by hand."""
    place = mine / "inventories/mine/group_vars/all/vault.yml"
    place.write_text(text)
    if encrypted:
        assert run(mine, "ansible-vault", "encrypt", str(place)).returncode == 0
    return place


#: As playbooks/secrets.yml wrote it first, and what people make of it.
FIRST = 'vault_registry_password: "a registry password: \\"x\\" {{ 1 }}"\nvault_app_secret_key_previous: ""\nvault_mine: [1, {"a": null}]\n'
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
            f"\ufeff# Ask on-call before you change one.\r\nvault_registry_password: {DIGITS}  # of 2026\r\nvault_app_secret_key:\r\n",
            {"vault_registry_password": DIGITS},
        ),
        (False, f'{{"vault_registry_password": {DIGITS}, "vault_app_secret_key": null}}', {"vault_registry_password": DIGITS}),
    ],
    ids=["comments", "first", "by-hand-on-windows", "json"],
)
def test_a_vault_that_was_begun_by_hand_keeps_what_is_in_it(mine, encrypted, text, kept):
    place = begin(mine, text, encrypted)
    done = succeeded(make(mine))
    assert DIGITS not in done.stdout + done.stderr
    held = vault(mine)
    assert held | kept == held and set(held) == wanted() | set(kept)
    assert all(len(held[name]) >= 16 for name in wanted() if not name.endswith(("_previous", "_tokens")))
    shown = run(mine, "ansible-vault", "view", str(place)).stdout
    assert ("# Ask on-call before you change one." in shown) == ("#" in text), "comments are kept too"
    again = make(mine)
    assert again.returncode == 0 and re.search(r"changed=0 ", again.stdout), again.stdout[-2000:]


def test_values_that_were_encrypted_alone_are_kept(mine):
    alone = run(mine, "ansible-vault", "encrypt_string", "a password: with 'quotes'", "--name", "vault_registry_password").stdout
    inside = run(mine, "ansible-vault", "encrypt_string", "an inner one", "--name", "key").stdout.replace("\n", "\n  ")
    begin(mine, f"{alone}# of the other system\nvault_mine:\n  {inside}\n", encrypted=False)
    succeeded(make(mine))
    held = vault(mine)
    assert held["vault_registry_password"] == "a password: with 'quotes'" and held["vault_mine"] == {"key": "an inner one"}
    assert set(held) == wanted() | {"vault_mine"}


def test_a_password_that_yaml_would_change_is_named_and_not_shown(mine):
    """A zero in front makes it another number, in YAML as Ansible reads it."""
    place = begin(mine, "# mine\nvault_registry_password: 01234567012345670123\n")
    before = place.read_bytes()
    done = make(mine)
    assert done.returncode == 2 and place.read_bytes() == before
    assert re.search(rf"{re.escape(str(place))} .*vault_registry_password .*line 2\b.*quotes", done.stdout), done.stdout
    assert "01234567012345670123" not in done.stdout + done.stderr


#: Where the making of the vault's password is written down, and how such a line begins there.
DOCUMENTS = {"docs/deploy.md": "$ ", "inventories/production/README.md": "$ ", "playbooks/secrets.yml": "#   "}


def lines(document: str) -> str:
    """The document's own lines that make the vault's password, as somebody pastes them."""
    start = DOCUMENTS[document]
    found = [line.removeprefix(start) for line in (ROOT / document).read_text().splitlines() if line.startswith(start)]
    pasted = [line for line in found if "ANSIBLE_VAULT_PASSWORD_FILE" in line]
    assert pasted, document
    return "\n".join(pasted) + "\n"


def paste(document: str, shell: str, home: Path, **more: str) -> str:
    """What is in the file that the variable names afterwards."""
    command = lines(document) + 'cat "$ANSIBLE_VAULT_PASSWORD_FILE"'
    env = {"PATH": os.environ["PATH"], "HOME": str(home)} | more
    return subprocess.run([shell, "-c", command], cwd=ROOT, env=env, stdout=subprocess.PIPE, text=True, check=False).stdout


@pytest.mark.parametrize("shell", ["bash", "dash", "zsh"])
@pytest.mark.parametrize("document", DOCUMENTS)
def test_the_vaults_password_is_made_once_however_often_its_line_is_pasted(tmp_path, document, shell):
    if not shutil.which(shell):
        pytest.skip(f"no {shell} here")
    home = tmp_path / "An Na"
    home.mkdir()
    first = paste(document, shell, home)
    assert re.fullmatch(r"[0-9a-f]{64}\n", first)
    assert [path.stat().st_mode & 0o777 for path in home.iterdir()] == [0o600]
    assert paste(document, shell, home) == first
    # Of another project, by a variable that is set already.
    (home / "theirs").write_text("their password\n")
    assert paste(document, shell, home, ANSIBLE_VAULT_PASSWORD_FILE=str(home / "theirs")) in ("their password\n", first)
    assert (home / "theirs").read_text() == "their password\n" and paste(document, shell, home) == first


@pytest.mark.parametrize("document", DOCUMENTS)
def test_an_empty_file_gets_a_password_and_a_missing_directory_is_named(tmp_path, document):
    (tmp_path / ".holdfast-vault-password").touch(0o644)
    first = paste(document, "sh", tmp_path)
    assert len(first) == 65 and (tmp_path / ".holdfast-vault-password").stat().st_mode & 0o777 == 0o600
    stick = tmp_path / "stick/password"
    assert paste(document, "sh", tmp_path, ANSIBLE_VAULT_PASSWORD_FILE=str(stick)) == ""
    assert not stick.parent.exists(), "it may be a disk that is not mounted now"
    assert paste(document, "sh", tmp_path) == first


@pytest.mark.parametrize("weak", ["short", "please-change-me-now"])
def test_a_placeholder_is_refused(mine, weak):
    place = mine / "inventories/mine/group_vars/all/vault.yml"
    place.write_text(f"vault_registry_password: {weak}\n")
    assert run(mine, "ansible-vault", "encrypt", str(place)).returncode == 0
    before = place.read_bytes()
    done = make(mine)
    assert done.returncode == 2 and "vault_registry_password in" in done.stdout and place.read_bytes() == before


def test_without_a_vault_password_the_cure_is_named(mine):
    done = make(mine, password="")
    assert done.returncode == 2 and "ANSIBLE_VAULT_PASSWORD_FILE" in done.stdout
    assert not (mine / "inventories/mine/group_vars/all/vault.yml").exists()


def test_a_vault_that_cannot_be_opened_is_left_alone(mine):
    assert make(mine).returncode == 0
    place = mine / "inventories/mine/group_vars/all/vault.yml"
    before = place.read_bytes()
    (mine / "other").write_text("another password\n")
    done = make(mine, password="other")
    assert done.returncode != 0 and "vault" in (done.stdout + done.stderr).lower() and place.read_bytes() == before


def test_nothing_is_asked_of_a_host_with_a_vault_that_cannot_be_opened(mine):
    """preflight.yml changes nothing, and this machine plays the host. The control is the right password, with which it goes on."""
    assert make(mine).returncode == 0
    (mine / "other").write_text("another password\n")
    inventory, host = f"{mine}/inventories/mine", "a1.east.example.net"
    look = ("ansible-playbook", "playbooks/preflight.yml", "-i", inventory, "--limit", host, "-c", "local")
    refused = run(mine, *look, password="other")
    said = refused.stdout + refused.stderr
    assert refused.returncode != 0 and "ok: [" not in said, said[-2000:]
    assert f"{inventory}/group_vars/all/vault.yml" in said and "ANSIBLE_VAULT_PASSWORD_FILE" in said, said[-2000:]
    opened = run(mine, *look)
    assert "TASK [Gather facts]" in opened.stdout and "ANSIBLE_VAULT_PASSWORD_FILE" not in opened.stdout + opened.stderr
