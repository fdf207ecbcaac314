"""The secret store during a rotation: vault and directory stores, every stage, and a kill after each write."""

import hashlib
import json
import os
from pathlib import Path

import pytest
import yaml
from holdfast_ops.vault import rotation
from holdfast_ops.vault.file import Vault
from holdfast_ops.vault.keys import Key

VARIABLES = [name for names in rotation.KINDS.values() for name in names]
NAMES = {
    name: f"vault_{name}"
    for name in [*VARIABLES, *(f"{name}_previous" for name in rotation.OVERLAPPING), "app_api_tokens"]
}


def entry(name: str, token: str) -> dict[str, str]:
    return {"name": name, "role": name, "sha256": hashlib.sha256(token.encode()).hexdigest(), "rate_limit": "unlimited"}


@pytest.fixture(params=["vault", "directory"])
def place(request, tmp_path):
    """Return (a function that reopens the store, the token directory).

    The store has the old secrets; a vault store also has an unrelated entry.
    """
    old = {name: f"old-{name}" for name in VARIABLES} | {f"{name}_previous": "" for name in rotation.OVERLAPPING}
    old |= {"app_api_tokens": [entry("read", "old-token"), entry("write", "unknown")]}
    tokens = tmp_path / "tokens"
    tokens.mkdir()
    (tokens / "read").write_text("old-token")
    if request.param == "directory":
        names = {name: name + (".json" if name == "app_api_tokens" else "") for name in NAMES}
        (tmp_path / "store").mkdir()
        for name, file in names.items():
            (tmp_path / "store" / file).write_text(json.dumps(old[name]) if file.endswith(".json") else old[name])
        return lambda: rotation.Directory(tmp_path / "store", names), tokens
    vault, keys = tmp_path / "vault.yml", [Key(b"a password for one test")]
    Vault(vault, keys).write(
        yaml.safe_dump({NAMES[name]: value for name, value in old.items()} | {"vault_mine": "my own"})
    )
    return lambda: rotation.VaultStore(Vault(vault, keys), NAMES), tokens


def act(place, state: str, wanted: str = "", kinds: list[str] | None = None) -> dict:
    opened, tokens = place
    return rotation.act(opened(), state, wanted, kinds or [], tokens, checking=False)


def test_the_accept_use_and_drop_stages_rotate_every_secret(place):
    tokens = place[1]
    first = act(place, "accept")["given"]
    assert [entry["name"] for entry in first["app_api_tokens"]] == ["read", "read.old", "write", "write.old"]
    for name in rotation.OVERLAPPING:
        assert first[name] == f"old-{name}" and len(first[f"{name}_previous"]) == 48
    assert first["registry_password"] == "old-registry_password" and (tokens / "read").read_text() == "old-token"
    act(place, "reached")
    second = act(place, "use")["given"]
    for name in rotation.OVERLAPPING:
        assert (second[name], second[f"{name}_previous"]) == (first[f"{name}_previous"], f"old-{name}")
    assert len(second["registry_password"]) == 48
    assert (
        second["app_api_tokens"][0] == entry("read", (tokens / "read").read_text())
        and second["app_api_tokens"] == first["app_api_tokens"]
    )
    assert all((tokens / name).stat().st_mode & 0o077 == 0 for name in ("read", "write"))
    act(place, "reached")
    dropped = act(place, "drop")
    third = dropped["given"]
    assert [entry["name"] for entry in third["app_api_tokens"]] == ["read", "write"]
    assert {third[f"{name}_previous"] for name in rotation.OVERLAPPING} == {""} and third["app_secret_key"] == second[
        "app_secret_key"
    ]
    assert dropped["retired"]["registry_password"] == "old-registry_password" and dropped["retired"]["tokens"] == {
        "read": "old-token"
    }
    last = act(place, "over")
    assert last["given"] == third and last["stage"] == "" and last["retired"] == {"tokens": {}}
    assert act(place, "read", "use")["given"] == third


def test_repeating_a_stage_changes_nothing(place):
    """A rerun after a kill must keep the values from the first attempt."""
    for state in ("accept", "use", "drop"):
        once = act(place, state)
        again = act(place, state)
        assert again["given"] == once["given"] and not again["changed"] and again["retired"] == once["retired"]
        act(place, "reached")


def test_only_the_selected_kinds_are_rotated(place):
    after = act(place, "accept", kinds=["secret_key", "registry"])
    assert after["given"]["redis_node_service_password_previous"] == "" and len(after["given"]["app_api_tokens"]) == 2
    assert set(after["retired"]) == {"app_secret_key", "registry_password", "tokens"}
    assert "only" in act(place, "read", "use", kinds=["redis"])["wrong"]
    assert act(place, "read", "use", kinds=["registry", "secret_key"])["wrong"] == ""


def test_stages_out_of_order_are_refused_and_the_next_one_is_suggested(place):
    seen = {}
    for state in ("", "accept", "reached", "use", "reached", "drop"):
        if state:
            act(place, state)
        results = [act(place, "read", wanted) for wanted in rotation.STAGES]
        seen[f"{state}{len(seen)}"] = [
            " ".join(answer["steps"]) or f"-> {answer['wrong'].rpartition('=')[2]}" for answer in results
        ]
    assert list(seen.values()) == [
        ["accept", "accept use", "-> use first."],
        ["accept", "accept use", "-> use first."],
        ["-> use.", "use", "-> use first."],
        ["-> use.", "use", "-> use first."],
        ["-> drop.", "-> drop.", "drop"],
        ["-> drop.", "-> drop.", "drop"],
    ]


def test_a_manual_rotation_is_not_overwritten(place):
    opened, _tokens = place
    secrets = opened().read() | {"app_secret_key_previous": "mine"}
    store = opened()
    store.read()
    store.write(secrets)
    assert "app_secret_key_previous is set" in act(place, "read", "use")["wrong"]


def test_unrelated_vault_entries_are_preserved(place):
    store = place[0]()
    if isinstance(store, rotation.Directory):
        pytest.skip("a directory holds nothing of others")
    act(place, "accept")
    store.read()
    assert store.all["vault_mine"] == "my own" and store.vault.path.read_text().startswith("$ANSIBLE_VAULT;")
    assert store.vault.path.stat().st_mode & 0o077 == 0


KILLS = [("directory", count) for count in range(14)] + [("vault", count) for count in range(3)]


@pytest.mark.parametrize(("place", "survives"), KILLS, indirect=["place"])
def test_a_kill_between_two_writes_leaves_a_consistent_stage(place, survives, monkeypatch):
    """The process dies after replacing `survives` files. The next run sees either the old stage or the new one."""
    before, done = act(place, "accept")["given"], []
    real = os.replace

    def dying(self, target):
        if len(done) >= survives:
            raise KeyboardInterrupt
        done.append(target)
        real(self, target)

    with monkeypatch.context() as patch:
        patch.setattr(Path, "replace", dying)
        try:
            act(place, "use")
        except KeyboardInterrupt:
            found = read_state(place)
            assert found["given"] == before or found["stage"] == "use"
    after = act(place, "use")
    assert after["stage"] == "use" and after["given"]["app_secret_key"] == before["app_secret_key_previous"]
    assert (place[1] / "read").read_text() == after["tokens"]["read"]
    assert after["retired"]["tokens"] == {"read": "old-token"}, (
        "the old token is kept, to verify later that it is rejected"
    )


def read_state(place) -> dict:
    return act(place, "read", "use")


def test_the_drill_token_is_rotated_with_its_api_token_and_the_old_one_is_kept_for_verification(tmp_path):
    """The control machine has no token files, so the old token must come from the vault."""
    secrets = {
        "app_api_tokens": [entry("read", "other"), entry("write", "old-token")],
        "vault_drill_token": "old-token",
    }
    accepted = rotation.accept(secrets, ["tokens"], tmp_path)
    assert accepted["vault_drill_token"] == "old-token" and accepted["rotation"]["retired_tokens"] == {
        "write": "old-token"
    }
    used = rotation.use(accepted)
    assert (
        rotation.use(used) == used
        and entry("write", used["vault_drill_token"]) in rotation.drop(used)["app_api_tokens"]
    )
