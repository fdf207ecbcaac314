"""Every command that uses the vault, on an inventory from `init` whose operator also has another environment's
password.
"""

import contextlib
import os
import pty
import re
import shlex
import shutil
import subprocess

import pytest
import yaml
from ansible.parsing.vault import VaultLib, VaultSecret
from holdfast_cli.deploy import init

from tests.support import ROOT
from tests.support.git_clones import commit, git
from tests.support.init_arguments import ZONES, arguments
from tests.support.loaded_ansible import playbook
from tests.support.programs import succeeded, write_program

PROD = VaultLib([("prod", VaultSecret(b"password of prod"))])
VAULT = "prod/group_vars/all/vault.yml"
DEPLOY = ROOT / "bin/holdfast-deploy"
BOTH = {"ANSIBLE_VAULT_IDENTITY_LIST": "dev@dev.pw,prod@prod.pw", "ANSIBLE_VAULT_ENCRYPT_IDENTITY": "dev"}
ROTATE = f"""
- ansible.builtin.import_playbook: {ROOT}/playbooks/secrets.yml
- hosts: operations
  vars_files: [{ROOT}/playbooks/group_vars/all.yml]
  tasks:
    - ansible.builtin.import_role: {{name: rotation, tasks_from: advance}}
      vars: {{rotation_step: accept, rotation_registry_address: "", rotation_urls: [], rotation_roles: []}}
"""


@pytest.fixture
def home(tmp_path):
    init.main(arguments(tmp_path / "prod", ZONES), "init")
    for name in ("dev", "prod"):
        (tmp_path / f"{name}.pw").write_text(f"password of {name}\n")
    (tmp_path / VAULT).parent.mkdir(parents=True)
    (tmp_path / VAULT).write_bytes(PROD.encrypt("vault_mine: kept\n", vault_id="prod"))
    (tmp_path / "rotate.yml").write_text(ROTATE)
    return tmp_path


def environment(home):
    return {"PATH": os.environ["PATH"], "LC_ALL": "C.UTF-8", "HOME": str(home), "ANSIBLE_CONFIG": f"{ROOT}/ansible.cfg"}


def run(home, *words, program=DEPLOY):
    command = [program, *words, "-i", "prod"]
    return subprocess.run(
        command, cwd=home, env=environment(home) | BOTH, stdin=subprocess.DEVNULL, capture_output=True, text=True
    )


def play(home, file, *options):
    ids = [f"--vault-id={name}@{home}/{name}.pw" for name in ("dev", "prod")]
    return playbook(file, "-i", home / "prod", *ids, *options, HOME=str(home))


def stored(home):
    data = (home / VAULT).read_bytes()
    assert data.startswith(b"$ANSIBLE_VAULT;1.2;AES256;prod\n")
    return yaml.safe_load(PROD.decrypt(data))


def test_generating_and_rotating_secrets_keep_the_vault_password_and_vault_id(home):
    done = succeeded(play(home, home / "rotate.yml", "-vvv"))
    vault = stored(home)
    assert (vault["vault_rotation"]["stage"], vault["vault_mine"]) == ("accept", "kept")
    assert vault["vault_app_secret_key"] not in done.stdout + done.stderr


@pytest.mark.long
def test_a_vault_write_error_is_shown_despite_no_log(home):
    (home / VAULT).with_name(".vault.yml.new").mkdir()
    done = play(home, "playbooks/secrets.yml", "-vvv")
    assert done.returncode == 2 and "Is a directory" in done.stdout and stored(home) == {"vault_mine": "kept"}
    assert (home / "holdfast-prod/tokens/runbooks").read_text() not in done.stdout + done.stderr


@pytest.mark.long
def test_a_prompted_password_is_asked_for_once(home):
    for command in (
        [ROOT / ".venv/bin/ansible-playbook", "rotate.yml"],
        [DEPLOY, "token", "add", "shop", "--role=read"],
    ):
        terminal, theirs = pty.openpty()
        words, output = ["setsid", "--ctty", *command, "-i", "prod", "-J"], b""
        with subprocess.Popen(
            words, cwd=home, env=environment(home), stdin=theirs, stdout=theirs, stderr=theirs
        ) as process:
            os.close(theirs)
            with contextlib.suppress(OSError):  # reading fails once the command has exited
                while chunk := os.read(terminal, 4096):
                    if (output := output + chunk).endswith(b"Vault password: "):
                        os.write(terminal, b"password of prod\n")
        os.close(terminal)
        assert (process.returncode, output.count(b"Vault password: ")) == (0, 1), output.decode()
    assert "vault_rotation" in stored(home) and stored(home)["vault_app_api_tokens"][-1]["name"] == "shop"


@pytest.mark.long
def test_the_kit_and_the_inventorys_backup_use_the_vaults_password(home):
    succeeded(run(home, "secrets"))
    message = (
        "msg={{ lookup('recovery_kit', 'kit').vault_password is search('prod') }},{{ lookup('recovery_kit', "
        "'archive') }}"
    )
    options = [f"--playbook-dir={ROOT}/playbooks", "-ebackup_repository=sftp:127.0.0.1:/b", "-mdebug", "-a", message]
    output = succeeded(run(home, "operations", *options, program=ROOT / ".venv/bin/ansible")).stdout
    in_kit, archive = yaml.safe_load(output.partition("=>")[2])["msg"].split(",")
    assert in_kit == "True" and PROD.decrypt(archive)


def test_commands_show_no_python_warnings_of_their_libraries(home):
    for words in ("secrets --syntax-check", "secrets", "token list"):
        assert "Warning: " not in succeeded(run(home, *words.split())).stderr


@pytest.mark.long
def test_token_commands_keep_the_vault_password_and_suggest_a_fix_for_a_reverted_revocation(home):
    succeeded(run(home, "secrets"))
    for words in ("add old --role=read", "revoke old"):
        succeeded(run(home, "token", *words.split()))
        assert stored(home)
        commit(home / "prod")
    git(home / "prod", "revert", "--no-edit", "HEAD")
    advice = re.findall("`(.*?)`", succeeded(run(home, "token", "list")).stderr)[0]
    succeeded(run(home, *shlex.split(advice)[1:]))
    assert succeeded(run(home, "token", "list")).stderr == ""


@pytest.mark.long
def test_a_leftover_vault_copy_is_refused_and_named_in_the_error(home):
    succeeded(run(home, "secrets"))
    copy = shutil.copy(home / VAULT, (home / VAULT).with_name("vault_LOCAL_4242.yml"))
    for words, code in (("token list", 1), ("secrets", 2)):
        done = run(home, *words.split())
        assert done.returncode == code and copy.name in done.stderr, done


@pytest.mark.long
def test_a_password_script_may_print_a_trailing_space(home):
    write_program(home / "prod.pw", "#!/bin/sh\necho 'password '\n")
    (home / VAULT).write_bytes(PROD.encrypt("", VaultSecret(b"password ")))
    succeeded(run(home, "secrets"))
    succeeded(run(home, "token", "list"))


@pytest.mark.long
def test_commands_report_a_merge_conflict_in_the_vault(home):
    header, _, body = (home / VAULT).read_text().partition("\n")
    (home / VAULT).write_text(f"{header}\n<<<<<<< HEAD\n{body}=======\n{body}>>>>>>> main\n")
    for words in ("token list", "site", "run dr_failover -e ansible_ssh_executable=false"):
        done = run(home, *words.split())
        assert done.returncode != 0 and f"git -C {home}/prod log" in done.stdout + done.stderr, done
