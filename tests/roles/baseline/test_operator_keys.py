"""Operators' keys in authorized_keys, and the hosts' keys in the inventory. test_ssh_access.py logs in with them."""

from types import SimpleNamespace

import pytest
from ansible.errors import AnsibleActionFail, AnsibleFilterError
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat, PublicFormat
from holdfast_ops.hosts import login, operator_keys

from tests.support.role_modules import load
from tests.support.stubs import Reply, Stub

authorized = load("baseline", "baseline_authorized_keys")
ANNA, BEN, PROVIDER = (
    Ed25519PrivateKey.generate().public_key().public_bytes(Encoding.OpenSSH, PublicFormat.OpenSSH).decode()
    for _ in "abc"
)
MARKER = "# Added by Google"
PRIVATE = Ed25519PrivateKey.generate().private_bytes(Encoding.PEM, PrivateFormat.OpenSSH, NoEncryption()).decode()


def test_a_listed_key_is_adopted_with_its_options_and_can_then_be_removed():
    options = 'from="192.0.2.0/24",command="echo \\"a b\\"" '
    given = [f"# {BEN} disabled", f"{PROVIDER} rescue system", f"{options}{ANNA} anna@laptop"]
    lines, removed, unmanaged = authorized.updated(given, {ANNA: "anna", BEN: "ben"})
    assert lines == [*given[:2], f"{options}{ANNA} holdfast:anna", f"{BEN} holdfast:ben"] and (removed, unmanaged) == (
        {},
        ["rescue system"],
    )
    assert authorized.updated(lines, {ANNA: "anna", BEN: "ben"})[0] == lines
    lines, removed, _ = authorized.updated([*lines, f"{ANNA} copied again"], {BEN: "ben"})
    assert lines == [f"# {ANNA} holdfast-revoked:anna", *given[:2], f"{BEN} holdfast:ben"] and list(
        removed.values()
    ) == ["anna"]
    assert authorized.updated(given, {})[0] == given


def google_agent(lines, *metadata):
    """Return authorized_keys as Google's guest agent rewrites it at startup."""
    rest, kept = filter(None, lines), []
    for line in rest:
        if line == MARKER:
            next(rest, None)
        else:
            kept.append(line)
    return kept + [line for key in metadata for line in (MARKER, f"{key} admin")]


def deploy(lines, operators):
    lines = authorized.updated(lines, operators)[0]
    assert authorized.updated(lines, operators)[:2] == (lines, {}), "not idempotent"
    return lines


def admitted(lines):
    """The keys that can log in: sshd uses a key's first line, which must have no restricting options."""
    return {
        key
        for key in (ANNA, BEN)
        if next((line for line in lines if key in line and line[0] != "#"), "").startswith(key)
    }


@pytest.mark.parametrize("reboot_first", [False, True])
def test_googles_agent_neither_restores_a_revoked_key_nor_removes_a_current_one(reboot_first):
    lines = deploy(google_agent([], ANNA), {ANNA: "anna", BEN: "ben"})
    lines = google_agent(lines, ANNA) if reboot_first else lines
    for _ in range(2):
        lines = google_agent(deploy(lines, {BEN: "ben"}), ANNA)
        assert admitted(lines) == {BEN} and authorized.returning(lines, {BEN: "ben"}) == ["anna"]
    assert authorized.returning(google_agent(lines, BEN), {BEN: "ben"}) == []
    assert admitted(deploy(lines, {ANNA: "anna", BEN: "ben"})) == {ANNA, BEN}


@pytest.mark.parametrize(
    "lines",
    [[MARKER, f"{BEN} admin"], [MARKER, f"{BEN} holdfast:ben"], [MARKER, "", f"{BEN} holdfast:ben"], [MARKER]],
    ids=["from the metadata", "below a stray marker", "and an empty line", "a stray marker at the end"],
)
def test_an_operators_key_works_even_if_it_is_not_in_the_instance_metadata(lines):
    assert admitted(google_agent(deploy(lines, {BEN: "ben"}), PROVIDER)) == {BEN}


def test_a_revoked_key_that_returns_later_is_removed_again():
    lines = [*deploy([f"{ANNA} holdfast:anna"], {BEN: "ben"}), f"{ANNA} cloud-init"]
    assert admitted(deploy(lines, {BEN: "ben"})) == {BEN} and authorized.returning(lines, {BEN: "ben"}) == ["anna"]


def test_an_operators_key_file_may_have_several_keys_a_bom_and_crlf(tmp_path):
    (tmp_path / "anna.pub").write_text(f"\ufeff{ANNA} laptop\r\n\r\n# desktop\r\n{BEN}")
    (tmp_path / "README.md").write_text("Ask on-call.\n")
    assert (
        operator_keys.operator_keys(str(tmp_path)) == {ANNA: "anna", BEN: "anna"}
        and operator_keys.operator_keys(f"{tmp_path}/none") == {}
    )


@pytest.mark.parametrize(
    "text", [PRIVATE, ANNA[:-8], ANNA.replace("ssh-ed25519", "ssh-rsa"), "<html>Not Found</html>"], ids=len
)
def test_an_invalid_public_key_is_rejected(tmp_path, text):
    (tmp_path / "ben.pub").write_text(text)
    with pytest.raises(AnsibleFilterError, match=r"ben\.pub"):
        operator_keys.operator_keys(str(tmp_path))


def test_a_replaced_host_replaces_only_its_own_entries(tmp_path):
    (file := tmp_path / "known_hosts").write_text(f"a1 {ANNA}\nb1 {BEN}\nc1 {BEN}\n")
    assert (
        operator_keys.known_hosts_with(str(file), [("a1", [PROVIDER]), ("b1", ["error"]), ("", [ANNA])])
        == f"a1 {PROVIDER}\nb1 {BEN}\nc1 {BEN}\n"
    )


def test_a_stray_copy_of_a_key_file_grants_no_access(tmp_path):
    (tmp_path / "ben.pub~").write_text(BEN)
    with pytest.raises(AnsibleFilterError, match=r"ben\.pub~"):
        operator_keys.operator_keys(str(tmp_path))


@pytest.mark.parametrize(
    ("fault", "cause"),
    [
        ({"* -G *": Reply(stderr="Bad configuration option", code=255)}, "Bad configuration option"),
        ({"* true": Reply()}, "ben.* -q "),
    ],
    ids=["unknown user", "unknown key"],
)
def test_no_key_is_removed_unless_ssh_reports_who_logs_in(tmp_path, fault, cause):
    rules = {
        "* -G *": "user admin\nhostname 127.0.0.1\nport 22",
        "* true": Reply(stderr="debug1: Server accepts key: id ED25519 SHA256:anna"),
    }
    ssh = Stub(tmp_path / "ssh", rules)
    connection = SimpleNamespace(get_option={"ssh_executable": ssh.path, "host": "127.0.0.1", "timeout": 60}.get)
    removed = {"SHA256:ben": "ben"}
    assert login.check(connection, verify=False, removed=removed)["user"] == "admin"
    with ssh.override(fault), pytest.raises(AnsibleActionFail, match=cause):
        login.check(connection, verify=False, removed=removed)
