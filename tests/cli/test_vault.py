"""Reading and writing the vault, and finding revoked tokens in its history.

Uses real encryption and real Git repositories.
"""

import contextlib
import hashlib
import json
import re
import subprocess

import pytest
from holdfast_ops.errors import Problem
from holdfast_ops.vault import PATH, leftovers, pipe, revocations
from holdfast_ops.vault.file import Vault
from holdfast_ops.vault.keys import Key, from_file

from tests.support.git_clones import clone, commit, git
from tests.support.stubs import Reply, Stub

DEV, PROD = Key(b"development", "dev"), Key(b"production", "prod")


def inline(name, key):
    return f"{name}: !vault {json.dumps(key.encrypt(b'value').decode())}\n".encode()


@pytest.mark.parametrize("content", [PROD.encrypt(b"a: 1\n"), inline("a", PROD)], ids=["whole", "inline"])
@pytest.mark.parametrize(
    "keys", [[DEV, PROD], [Key(PROD.password)], [Key(DEV.password, "prod"), Key(PROD.password, "dev")]]
)
def test_the_password_the_id_and_a_symlink_survive_a_write(tmp_path, content, keys):
    (target := tmp_path / "target").write_bytes(content)
    (link := tmp_path / "vault.yml").symlink_to(target)
    Vault(link, keys).write("b: 2\n")
    assert (
        target.read_bytes().startswith(b"$ANSIBLE_VAULT;1.2;AES256;prod\n") and Vault(target, [PROD]).text == "b: 2\n"
    )


@pytest.mark.parametrize(
    "content", [b"", b"a: 1\n", inline("a", DEV) + inline("b", PROD), PROD.encrypt(b"a: 1")[:-8]], ids=range(4)
)
def test_an_ambiguous_password_or_a_truncated_vault_is_refused(tmp_path, content):
    (file := tmp_path / "vault.yml").write_bytes(content)
    with pytest.raises(Problem):
        Vault(file, [DEV, PROD]).write("b: 2\n")
    assert file.read_bytes() == content


def test_a_change_since_reading_is_not_overwritten(tmp_path):
    first, second = (Vault(tmp_path / "vault.yml", [PROD]) for _ in range(2))
    first.write("a: 1\n")
    with pytest.raises(Problem):
        second.write("b: 2\n")


def test_the_pipe_distinguishes_a_wrong_password_from_other_failures():
    with pytest.raises(pipe.Rejected):
        pipe.run("decrypt", PROD.encrypt(b"data"), DEV.password)


def entries(*names):
    return [{"name": name, "sha256": hashlib.sha256(name.encode()).hexdigest()} for name in names]


def store(inventory, *names):
    Vault(inventory / PATH, [PROD]).write(json.dumps({"vault_tokens": entries(*names)}))
    commit(inventory.parent)


def revoked(inventory, key=PROD):
    found = revocations.from_history(inventory / PATH, "vault_tokens", [key])
    return [entry["name"] for entry in entries("kept", "old", "shop") if entry["sha256"][:12] in found]


@pytest.fixture
def team(tmp_path):
    """Anna's and Ben's inventories, each a subdirectory of a clone.

    Anna has revoked the token `old`, and Ben has added `shop`.
    """
    store(anna := tmp_path / "anna/prod", "kept", "old")
    ben = clone(anna.parent, tmp_path / "Ben's clone") / "prod"
    store(anna, "kept")
    store(ben, "kept", "old", "shop")
    return anna, ben


def pull(inventory, other, how):
    with contextlib.suppress(subprocess.CalledProcessError):
        git(inventory, "pull", how, other.parent)


def test_a_merge_with_ours_does_not_hide_a_revocation(team, tmp_path):
    anna, ben = team
    assert revoked(ben) == []
    pull(ben, anna, "--no-rebase")
    git(ben, "checkout", "--ours", PATH)
    assert revoked(ben) == ["old"]
    commit(ben.parent)
    assert revoked(clone(ben.parent, tmp_path / "third") / "prod") == ["old"]


@pytest.mark.parametrize("undo", ["revert --no-edit HEAD", "reset --hard HEAD~", f"checkout HEAD~ -- {PATH}"])
def test_undoing_the_commit_does_not_hide_a_revocation(team, undo):
    git(team[0], *undo.split())
    assert revoked(team[0]) == ["old"]


def test_a_rebase_that_drops_the_commit_does_not_hide_a_revocation(team):
    anna, ben = team
    pull(anna, ben, "--rebase")
    git(anna, "rebase", "--skip")
    assert revoked(anna) == ["old"]


def test_a_token_dropped_in_a_merge_counts_as_revoked_only_if_both_parents_had_it(team):
    anna, ben = team
    pull(ben, anna, "--no-rebase")
    git(ben, "checkout", "--theirs", PATH)
    store(ben, "new")
    assert revoked(ben) == ["kept", "old"]


def test_revocation_history_ignores_other_branches_and_vaults_with_a_former_password(team):
    anna, ben = team
    git(ben, "switch", "-c", "proposal")
    store(ben, "kept")
    git(ben, "switch", "-")
    assert revoked(ben) == revoked(anna, DEV) == []


@pytest.mark.parametrize("how", ["--rebase", "--no-rebase"])
def test_the_suggested_fix_for_a_merge_conflict_keeps_the_pulled_vault(team, how):
    anna, ben = team
    pull(ben, anna, how)
    with pytest.raises(Problem) as refusal:
        leftovers.check_conflicts(ben)
    subprocess.run(re.findall("`(.*)`", refusal.value.fix)[0], shell=True, check=True)
    assert (ben / PATH).read_bytes() == (anna / PATH).read_bytes()


@pytest.mark.parametrize("name", ["vault_LOCAL_4242.yml", "vault copy.yml", "old/vault.yml", "decrypted"])
def test_a_stray_vault_copy_is_reported_if_ansible_would_load_it(tmp_path, name):
    for other, text in {"vault.yml": "vault_a: 1", "vault.yml.orig": "vault_a: 0", "mine.yml": "vault_b: 1"}.items():
        Vault((tmp_path / PATH).with_name(other), [PROD]).write(text)
    leftovers.check_copies(tmp_path, [PROD])
    Vault((tmp_path / PATH).parent / name, [PROD]).write("vault_a: 0")
    with pytest.raises(Problem, match=name):
        leftovers.check_copies(tmp_path, [PROD])


@pytest.mark.parametrize(
    ("content", "cause"),
    [(b"a: SECRET\xe9\n", "UTF-8"), (b"a: 1\nb: SECRET: x\n", "line 2"), (b"a:SECRET\n", "mapping")],
)
def test_a_malformed_vault_is_refused_without_showing_its_content(tmp_path, content, cause):
    (file := tmp_path / "vault.yml").write_bytes(PROD.encrypt(content))
    with pytest.raises(Problem, match=cause) as refusal:
        Vault(file, [PROD]).normalized()
    assert "SECRET" not in str(refusal.value)


def test_an_unreadable_vault_is_not_taken_for_an_empty_one(tmp_path):
    (file := tmp_path / "vault.yml").mkdir()
    with pytest.raises(Problem, match=r"vault\.yml"):
        Vault(file, [PROD])


def test_a_missing_password_file_is_named(tmp_path):
    with pytest.raises(Problem, match=r"absent\.txt"):
        from_file(str(tmp_path / "absent.txt"))


def test_a_crash_of_the_pipe_is_not_taken_for_a_wrong_password(tmp_path, monkeypatch):
    python = Stub(tmp_path / "python", {"* decrypt": Reply(stderr="MemoryError", code=1)})
    monkeypatch.setattr(pipe, "ansible", lambda _: python.path)
    with pytest.raises(Problem, match="MemoryError") as failure:
        pipe.run("decrypt", b"data", PROD.password)
    assert not isinstance(failure.value, pipe.Rejected)


def test_a_merge_conflict_beside_the_vault_is_reported_with_its_file(tmp_path):
    (tmp_path / PATH).parent.mkdir(parents=True)
    (tmp_path / PATH).with_name("mine.yml").write_text("<<<<<<< HEAD\na: 1\n=======\na: 2\n>>>>>>> main\n")
    with pytest.raises(Problem, match=r"mine\.yml"):
        leftovers.check_conflicts(tmp_path)
