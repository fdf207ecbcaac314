"""A failed runbook rolls back and releases its lock, however Ansible was started and got its passwords."""

import shlex
import subprocess
from pathlib import Path

import pytest

from tests.support import ROOT
from tests.support.operator_setup import VAULT_PASSWORD, FailingRunbook
from tests.support.own_host import OwnHost
from tests.support.programs import write_program
from tests.support.runs import REASON

SUDO = Path(__file__).with_name("prompting_sudo.sh")


def test_cleanup_reuses_prompted_vault_and_become_passwords(tmp_path):
    write_program(tmp_path / "sudo", SUDO.read_text())
    runbook = FailingRunbook(tmp_path, ansible_become_exe=f"{tmp_path}/sudo")
    runbook.env |= {"ANSIBLE_STRATEGY": "linear", "ANSIBLE_BECOME_ALLOW_SAME_USER": "true"}
    prompts = {"Vault password:": VAULT_PASSWORD, "BECOME password:": " pass {{ word "}
    done = runbook.run(runbook.runner("--ask-vault-pass -K -e sudo=1", prompts))
    runbook.assert_cleaned_up(done)
    assert "ANSIBLE_HOST_KEY_CHECKING=True" in done.stdout


@pytest.mark.long
def test_cleanup_reuses_prompted_vault_ids_with_a_custom_config(tmp_path):
    runbook = FailingRunbook(tmp_path)
    settings = [
        f"roles_path={ROOT}/roles",
        "callbacks_enabled=holdfast_evidence",
        "force_color=true",
        "bin_ansible_callbacks=true",
    ]
    (tmp_path / "own.cfg").write_text(
        "\n".join(["[defaults]", *settings, "vault_identity_list=dev@prompt", "vault_id_match=true"])
    )
    runbook.env["ANSIBLE_CONFIG"] = f"{tmp_path}/own.cfg"
    prompts = {r"password \(dev\):": "another password", r"password \(prod\):": VAULT_PASSWORD}
    runbook.assert_cleaned_up(runbook.run(runbook.runner("--vault-id prod@prompt", prompts)))


@pytest.mark.long
def test_cleanup_works_with_a_password_that_can_be_read_only_once(tmp_path):
    runbook = FailingRunbook(tmp_path)
    command = shlex.join(
        ["python", "-m", "ansible", "playbook", str(runbook.file), "-i", f"{tmp_path}/hosts.yml", "-e", REASON]
    )
    done = runbook.run(["bash", "-c", f"{command} --vault-password-file <(echo {VAULT_PASSWORD})"])
    runbook.assert_cleaned_up(done)


@pytest.mark.long
@pytest.mark.parametrize("strategy", ["mitogen_linear", "linear"])
def test_cleanup_reuses_a_prompted_ssh_password_ssh_options_and_known_hosts(tmp_path, strategy):
    host = OwnHost(tmp_path / "own")
    hashed = subprocess.check_output(["openssl", "passwd", "-6", "for ssh only"], text=True).strip()
    (host.etc / "shadow").write_text(f"root:{hashed}:::::::\n")
    key = host.etc / "ssh/ssh_host_ed25519_key.pub"
    (tmp_path / "known_hosts").write_text(f"[127.0.0.1]:2222 {key.read_text()}")
    server = host.serve_ssh(
        "-f/dev/null", "-oPermitRootLogin=yes", "-oHostKey=/etc/ssh/ssh_host_ed25519_key", known=key
    )
    try:
        runbook = FailingRunbook(tmp_path, ansible_connection="ssh", ansible_host="127.0.0.1")
        options = "-J -k -u root --ssh-common-args='-oPort=2222 -oUserKnownHostsFile=/dev/null'"
        command = runbook.runner(options, {"Vault password:": VAULT_PASSWORD, "SSH password:": "for ssh only"})
        # Disable SSH multiplexing: a shared connection would let the cleanup log in without a password.
        settings = {
            "ANSIBLE_HOST_KEY_CHECKING": "True",
            "ANSIBLE_SSH_ARGS": "-oControlMaster=no",
            "ANSIBLE_STRATEGY": strategy,
        }
        runbook.assert_cleaned_up(host.run(*command, env=runbook.env | settings))
    finally:
        server.terminate()
        server.wait()
        host.close()
