"""Operators' keys in authorized_keys, and the hosts' keys in the inventory. test_ssh_access.py logs in with them."""

import pytest
from ansible.errors import AnsibleFilterError
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat, PublicFormat
from role_modules import load, load_file

authorized = load("baseline", "baseline_authorized_keys")
keys = load_file("roles/baseline/filter_plugins/baseline_keys.py")
ANNA, BEN, PROVIDER = (
    Ed25519PrivateKey.generate().public_key().public_bytes(Encoding.OpenSSH, PublicFormat.OpenSSH).decode() for _ in "abc"
)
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
    assert lines == [*given[:2], f"{BEN} holdfast:ben"] and list(removed.values()) == ["anna"]
    assert authorized.updated(given, {})[0] == given


def test_an_operator_may_have_several_keys_from_any_editor(tmp_path):
    (tmp_path / "anna.pub").write_text(f"\ufeff{ANNA} laptop\r\n\r\n# desktop\r\n{BEN}")
    (tmp_path / "README.md").write_text("Ask on-call.\n")
    assert keys.operator_keys(str(tmp_path)) == {ANNA: "anna", BEN: "anna"} and keys.operator_keys(f"{tmp_path}/none") == {}


@pytest.mark.parametrize("text", [PRIVATE, ANNA[:-8], ANNA.replace("ssh-ed25519", "ssh-rsa"), "<html>Not Found</html>"], ids=len)
def test_what_is_no_public_key_is_refused(tmp_path, text):
    (tmp_path / "ben.pub").write_text(text)
    with pytest.raises(AnsibleFilterError, match=r"ben\.pub"):
        keys.operator_keys(str(tmp_path))


def test_a_replaced_host_replaces_only_its_own_entries(tmp_path):
    (file := tmp_path / "known_hosts").write_text(f"a1 {ANNA}\nb1 {BEN}\nc1 {BEN}\n")
    assert keys.known_hosts_with(str(file), [("a1", [PROVIDER]), ("b1", ["error"]), ("", [ANNA])]) == f"a1 {PROVIDER}\nb1 {BEN}\nc1 {BEN}\n"
