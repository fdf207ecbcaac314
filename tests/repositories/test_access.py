"""Repository access for each backend: the credential files, restic's command line and the preflight checks."""

import json
import re
import stat
import subprocess
from pathlib import Path

import pytest

from tests.support.authority import Authority, pem
from tests.support.plays import run_play
from tests.support.programs import write_program
from tests.support.repositories.backup_host import Host
from tests.support.repositories.servers import new_key

pytestmark = pytest.mark.root  # the files are root's

SPY = (Path(__file__).parent / "scripts/recording_restic.py").read_text()
S3 = {"s3_key_id": "AKEYOFAHOST", "s3_secret_key": "its+secret/part"}
PUBLIC = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIGX0Zb8bVJ5gTqJ8f5m1w8sX0rE6l2JxQ0Z5cN7u3k1a"


def restic_invocation(host: Host) -> dict:
    write_program(host.place / "bin/restic", SPY)
    host.env |= {
        "AWS_ACCESS_KEY_ID": "somebody else's",
        "AWS_SECRET_ACCESS_KEY": "of somebody else",
        "AWS_PROFILE": "other",
    }
    assert host.restic("snapshots").returncode == 0
    return json.loads((host.place / "bin/started").read_text())


def test_s3_credentials_come_from_files_and_inherited_aws_variables_are_dropped(tmp_path):
    (tmp_path / "ca.pem").write_text(pem(Authority("Backups").certificate))
    host = Host(tmp_path, "s3:https://s3.example.net:9000/bucket/holdfast/", S3)
    code, output = host.play("access", backup_ca_file=str(tmp_path / "ca.pem"))
    assert code == 0, output
    files = {path.name: path for path in host.access.iterdir()}
    assert files.keys() == {"repository", "password", "ca.pem", "s3_credentials"}
    assert (
        all(stat.S_IMODE(path.stat().st_mode) == 0o400 for path in files.values())
        and stat.S_IMODE(host.access.stat().st_mode) == 0o700
    )
    assert files["repository"].read_text() == "s3:https://s3.example.net:9000/bucket/holdfast/a1"
    wanted = "[default]\naws_access_key_id = AKEYOFAHOST\naws_secret_access_key = its+secret/part\n"
    assert files["s3_credentials"].read_text() == wanted
    seen = restic_invocation(host)
    assert seen["env"]["AWS_SHARED_CREDENTIALS_FILE"] == str(files["s3_credentials"])
    assert not {"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_PROFILE"} & seen["env"].keys()
    words = seen["words"]
    for option, name in (("--repository-file", "repository"), ("--password-file", "password"), ("--cacert", "ca.pem")):
        assert words[words.index(option) + 1] == str(files[name])
    assert not any(secret in text for secret in S3.values() for text in [*words, *seen["env"].values(), output])


def test_changing_the_backend_removes_the_old_credentials(tmp_path):
    """Also runs as the operations host, which manages many repositories and so gets no address or password file."""
    (tmp_path / "ca.pem").write_text(pem(Authority("Backups").certificate))
    host = Host(tmp_path, "s3:https://s3.example.net/bucket", S3)
    assert host.play("access", backup_ca_file=str(tmp_path / "ca.pem"))[0] == 0
    key = {
        "ssh_key": "-----BEGIN OPENSSH PRIVATE KEY-----\nsecret\n-----END OPENSSH PRIVATE KEY-----",
        "host_keys": [PUBLIC],
    }
    sftp = {
        "backup_repository": "sftp://holdfast@store.example.net:2222//backups",
        "backup_access": key,
        "backup_ca_file": "/not/there",
    }
    code, output = host.play("access", **sftp)
    assert code == 0, output
    assert {path.name for path in host.access.iterdir()} == {
        "repository",
        "password",
        "ssh_config",
        "ssh_key",
        "known_hosts",
    }
    assert (host.access / "known_hosts").read_text() == f"repository {PUBLIC}\n"
    assert (host.access / "ssh_key").read_text() == key["ssh_key"] + "\n"
    ssh_config = subprocess.run(
        ["ssh", "-G", "-F", host.access / "ssh_config", "repository"], capture_output=True, text=True, check=True
    )
    settings = dict(line.split(" ", 1) for line in ssh_config.stdout.splitlines())
    wanted = {
        "hostname": "store.example.net",
        "port": "2222",
        "user": "holdfast",
        "batchmode": "yes",
        "hostkeyalias": "repository",
    }
    wanted |= {
        "stricthostkeychecking": "true",
        "identitiesonly": "yes",
        "updatehostkeys": "false",
        "globalknownhostsfile": "none",
    }
    wanted |= {"userknownhostsfile": f"{host.access}/known_hosts", "identityfile": f"{host.access}/ssh_key"}
    assert {name: settings[name] for name in wanted} == wanted
    seen = restic_invocation(host)
    assert f"sftp.command=sh -c 'exec ssh -F {host.access}/ssh_config repository -s sftp 2>&3'" in seen["words"]
    assert "--cacert" not in seen["words"] and "secret\n" not in output
    assert host.play("access", __backup_access_more=[], **sftp)[0] == 0
    code, output = host.play(
        "access", backup_repository="rest:https://ops1.example.net:8100/", backup_ca_file=str(tmp_path / "ca.pem")
    )
    assert code == 0 and {path.name for path in host.access.iterdir()} == {"repository", "password", "ca.pem"}, output
    assert re.fullmatch(
        r"rest:https://a1:[0-9a-f]{64}@ops1\.example\.net:8100/a1/", (host.access / "repository").read_text()
    )


S3_URL, SFTP_URL = "s3:https://s3.example.net/bucket/holdfast", "sftp:holdfast@store.example.net:/backups"
CASES = {  # name: (URL, overrides for backup_access, expected error or None if valid)
    "sftp": (SFTP_URL, {}, None),
    "sftp_port": ("sftp://holdfast@store.example.net:2222//backups", {}, None),
    "rest": ("rest:https://ops1.example.net:8100/", {}, None),
    "s3": (S3_URL, {}, None),
    "s3_bucket": ("s3:https://192.0.2.7:9000/bucket", {}, None),
    "unknown": ("ftp:https://ops1.example.net/", {}, "backup_repository is 'ftp:"),
    "empty": ("", {}, "backup_repository is ''"),
    "rest_user": ("rest:https://bob@ops1.example.net/", {}, "backup_repository is 'rest:"),
    "s3_plain": ("s3:http://s3.example.net/bucket", {}, "backup_repository is 's3:http:"),
    "s3_none": ("s3:https://s3.example.net/", {}, "backup_repository is 's3:"),
    "s3_word": ("s3:https://key:word@s3.example.net/bucket", {}, "backup_repository is 's3:https://key:***@s3"),
    "sftp_user": ("sftp:store.example.net:/backups", {}, "backup_repository is 'sftp:"),
    "sftp_home": ("sftp:holdfast@store.example.net:backups", {}, "backup_repository is 'sftp:"),
    "sftp_slash": ("sftp://holdfast@store.example.net:2222/backups", {}, "backup_repository is 'sftp:"),
    "sftp_word": ("sftp:holdfast:word@store.example.net:/backups", {}, "backup_repository is 'sftp:holdfast:***@store"),
    "sftp_option": ("sftp:-oProxyCommand=x@store.example.net:/backups", {}, "backup_repository is 'sftp:"),
    "no_id": (S3_URL, {"s3_key_id": ""}, "s3_key_id or s3_secret_key"),
    "no_secret": (S3_URL, {"s3_secret_key": None}, "s3_key_id or s3_secret_key"),
    "blank": (S3_URL, {"s3_secret_key": "two words"}, "s3_key_id or s3_secret_key"),
    "no_key": (SFTP_URL, {"ssh_key": None}, "ssh-keygen -t ed25519"),
    "public": (SFTP_URL, {"ssh_key": PUBLIC}, "ssh-keygen -t ed25519"),
    "cut": (SFTP_URL, {"ssh_key": "-----BEGIN OPENSSH PRIVATE KEY-----\nb3Bl"}, "ssh-keygen -t ed25519"),
    "no_host": (SFTP_URL, {"host_keys": None}, "host_keys of no_host "),
    "no_hosts": (SFTP_URL, {"host_keys": []}, "host_keys of no_hosts "),
    "print": (SFTP_URL, {"host_keys": ["SHA256:uNiVztksCsDhcc0u9e8BrrQXVUpKGIYTOpcCqDQ1qJc"]}, "host_keys of print "),
    "named": (SFTP_URL, {"host_keys": [PUBLIC, f"store.example.net {PUBLIC}"]}, "host_keys of named "),
}


@pytest.mark.parametrize("entry_point", ["preflight", "server_preflight"])
def test_preflight_rejects_invalid_repository_settings(entry_point, tmp_path):
    """Each case is a host in a single run. The valid cases are the control."""
    new_key(tmp_path / "key")
    access = {**S3, "ssh_key": (tmp_path / "key").read_text(), "host_keys": [PUBLIC]}
    hosts = {
        name: {
            "backup_repository": url,
            "backup_access": {field: value for field, value in (access | changed).items() if value is not None},
        }
        for name, (url, changed, _) in CASES.items()
    }
    given = {
        "ansible_connection": "local",
        "backup_image": "",
        "backup_region": "east",
        "backup_nodes": [{"name": "db_g1", "host": "a1", "address": "192.0.2.1", "port": 6379}],
        "backup_server_users": ["a1"],
        "backup_server_port": 1,
        "backup_redis_password": "x" * 32,
        "backup_repository_password": "y" * 32,
        "backup_server_secret": "z" * 32,
        "backup_ca_file": "",
        "backup_data_directory": f"{tmp_path}/data",
        "backup_store_directory": f"{tmp_path}/store",
    }
    task = {"ansible.builtin.import_role": {"name": "backup", "tasks_from": entry_point}}
    done = run_play(tmp_path, {"tasks": [task]}, hosts=hosts, variables=given)
    refused = dict(re.findall(r"^fatal: \[(\w+)\]: FAILED! => (.*)$", done.stdout, re.M))
    wrong = [
        (name, refused.get(name, "nothing was said"))
        for name, (_, _, expected) in CASES.items()
        if (expected is None) == (name in refused) or (expected and expected not in json.loads(refused[name])["msg"])
    ]
    assert not wrong, (wrong, done.stdout[-3000:], done.stderr[-2000:])
    assert "append-only mode" in done.stdout, "preflight must mention append-only mode, which it cannot verify"
    assert not any(secret in done.stdout for secret in ("two words", "b3Bl", "its+secret", ":word@"))
