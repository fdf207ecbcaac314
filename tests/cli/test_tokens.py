"""`holdfast-deploy token`, on vaults as `site` writes them and as people edited them."""

import hashlib
import json
import os
import subprocess

import pytest
import yaml
from ansible.parsing.vault import VaultLib, VaultSecret
from holdfast_cli.deploy import yaml_list

from tests.support import ROOT
from tests.support.programs import succeeded

VAULT = VaultLib([("default", VaultSecret(b"the vault password"))])
HASHES = {name: hashlib.sha256(name.encode()).hexdigest() for name in ("read", "write", "admin", "runbooks", "legacy")}
BY_HAND = """# Ask Anna before editing.
vault_app_api_tokens:
  - {{name: read, role: read, sha256: {read}}}
  - {{name: write, role: write, sha256: {write}}}
  - name: legacy
    role: write
    sha256: {legacy}
  # ticket 4711
  - {{name: admin, role: admin, sha256: {admin}}}
  - {{name: runbooks, role: write, rate_limit: unlimited, sha256: {runbooks}}}
vault_drill_token: runbooks
""".format(**HASHES)


@pytest.fixture
def vault(tmp_path):
    (tmp_path / ".holdfast-vault-password").write_text("the vault password\n")
    (tmp_path / "prod/group_vars/all").mkdir(parents=True)
    (tmp_path / "prod/hosts.yml").write_text("zones: {hosts: {a1: {}}}\noperations: {hosts: {a1: {}}}\n")
    (file := tmp_path / "prod/group_vars/all/vault.yml").write_bytes(VAULT.encrypt(BY_HAND))
    return file


def token(vault, *words: str) -> subprocess.CompletedProcess[str]:
    home = vault.parents[3]
    env = {"PATH": os.environ["PATH"], "LC_ALL": "C.UTF-8", "HOME": str(home)}
    command = [ROOT / "bin/holdfast-deploy", "token", *words, "-i", "prod"]
    return subprocess.run(command, cwd=home, env=env, stdin=subprocess.DEVNULL, capture_output=True, text=True)


@pytest.mark.long
def test_a_token_is_added_and_the_rest_of_the_vault_stays(vault):
    new = succeeded(
        token(vault, "add", "billing", "--role", "write", "--prefix", "billing/", "--prefix", "é: #")
    ).stdout.strip()
    text = VAULT.decrypt(vault.read_bytes()).decode()
    added = {
        "name": "billing",
        "role": "write",
        "sha256": hashlib.sha256(new.encode()).hexdigest(),
        "prefixes": ["billing/", "é: #"],
    }
    assert yaml.safe_load(text)["vault_app_api_tokens"][-1] == added and new not in text
    assert "".join(line for line in text.splitlines(keepends=True) if "billing" not in line) == BY_HAND


@pytest.mark.long
def test_a_revoked_token_is_no_longer_listed(vault):
    succeeded(token(vault, "revoke", "legacy"))
    assert [line.split()[0] for line in succeeded(token(vault, "list")).stdout.splitlines()[1:]] == [
        "read",
        "write",
        "admin",
        "runbooks",
    ]
    assert b"# ticket 4711" in VAULT.decrypt(vault.read_bytes())


REFUSED = [
    "add legacy --role read",
    "add a/b --role read",
    "add new.old --role read",
    "add new --role read --prefix=",
    "add new --role read --prefix=billing/*",
    "add new --role read --prefix={{1}}",
    "add new --role read --rate-limit fast",
    "revoke nobody",
    "revoke admin",
]


@pytest.mark.parametrize(
    "words", ["revoke runbooks", *(pytest.param(words, marks=pytest.mark.long) for words in REFUSED)]
)
def test_a_refusal_changes_nothing(vault, words):
    before = vault.read_bytes()
    done = token(vault, *words.split())
    assert (done.returncode, done.stdout, vault.read_bytes()) == (2, "", before), done.stderr


@pytest.mark.long
def test_a_revocation_that_the_inventory_overrides_is_not_reported_as_done(vault):
    (vault.parents[1] / "zones.yml").write_text(BY_HAND.replace("vault_app_api_tokens", "app_api_tokens"))
    before = vault.read_bytes()
    assert token(vault, "revoke", "legacy").returncode == 1 and vault.read_bytes() == before


@pytest.mark.parametrize(
    "text",
    [
        "t:\n- name: a\n  x: [1,\n    2]\n# kept\n- name: b\nafter: 1",
        "t:\r\n  -\r\n    name: a\r\n  # kept\r\n  - {name: b}\r\nafter: 1\r\n",
        "t:\n  - name: a\n    sha256: !vault |\n      $ANSIBLE_VAULT\n      3031\n\n  # kept\n  - name: b\nafter: 1\n",
        '# kept\n{"t": [{"name": "a"},\n {"name": "b"}], "after": 1}',
    ],
    ids=["unindented", "windows", "encrypted value", "json"],
)
def test_editing_a_list_keeps_comments_in_any_yaml_style(text):
    after = yaml_list.edited(text, "t", [0], [{"name": "c"}])
    assert yaml.safe_load(after) == {"t": [{"name": "b"}, {"name": "c"}], "after": 1} and "# kept" in after


@pytest.mark.long
def test_revoke_works_with_a_directory_store(vault):
    listed = vault.parents[3] / "secrets/api_tokens.json"
    listed.parent.mkdir()
    listed.write_text(json.dumps(yaml.safe_load(BY_HAND)["vault_app_api_tokens"]))
    store = {"rotation_store": str(listed.parent), "rotation_names": {"app_api_tokens": listed.name}}
    vault.write_text(
        json.dumps(store | {"app_api_tokens": f"{{{{ lookup('ansible.builtin.file', '{listed}') | from_json }}}}"})
    )
    succeeded(token(vault, "revoke", "legacy"))
    assert "legacy" not in listed.read_text() and len(json.loads(listed.read_text())) == 4


@pytest.mark.long
def test_a_prefix_that_looks_like_a_list_or_a_path_is_named(vault):
    doubtful = ["billing/,orders/", "/v1/tfstate/infra/", "^shop"]
    options = [f"--prefix={prefix}" for prefix in (*doubtful, "plain:é/")]
    output = succeeded(token(vault, "add", "shop", "--role=write", *options)).stderr
    assert all(repr(prefix) in output for prefix in doubtful) and "plain" not in output
