"""compose.yaml, its scripts and the manual are consistent with each other."""

from __future__ import annotations

import re
import shutil
import subprocess
from pathlib import Path

import pytest

APP = Path(__file__).resolve().parents[2]


def rules(text: str) -> list[str]:
    match = re.search(r"^user service on \S+ (.*?)(?:\n```|\nACL)", text, re.M | re.S)
    assert match
    return match[1].replace("\\\n", " ").split()


def test_the_compose_acl_matches_the_documented_one() -> None:
    documented = rules((APP.parent / "docs/settings.md").read_text(encoding="utf-8"))
    assert "+evalsha" in documented
    assert rules((APP / "compose/redis/start-node.sh").read_text(encoding="utf-8")) == documented


def test_no_secret_reaches_a_containers_environment() -> None:
    text = (APP / "compose.yaml").read_text(encoding="utf-8")
    assert not re.search(r"\$\{?(SECRET_KEY|REDIS_PASSWORD|\w*_TOKEN)", text)
    assert text.count("<<: *hardened") == 2
    assert "read_only: true" in text


def test_every_secret_in_env_example_is_a_placeholder_that_make_secrets_reads() -> None:
    example = (APP / ".env.example").read_text(encoding="utf-8")
    script = (APP / "compose/make-secrets.sh").read_text(encoding="utf-8")
    for name in ("SECRET_KEY", "REDIS_PASSWORD", "READ_TOKEN", "WRITE_TOKEN", "ADMIN_TOKEN"):
        assert re.search(rf"^{name}=<.*>$", example, re.M)
        assert f"$(value {name})" in script


SECRETS = {
    name: f"{number:x}" * 64
    for number, name in enumerate(("SECRET_KEY", "REDIS_PASSWORD", "READ_TOKEN", "WRITE_TOKEN", "ADMIN_TOKEN"), 1)
}


def make_secrets(place: Path, env: bytes) -> dict[str, str]:
    """Run compose/make-secrets.sh on this .env, and return the secrets by file name."""
    shutil.copytree(APP / "compose", place / "compose")
    shutil.copy(APP / "compose.yaml", place)
    subprocess.run(["chmod", "-R", "go=", place], check=True)  # as a checkout made with umask 077
    (place / ".env").write_bytes(env)
    done = subprocess.run(["sh", place / "compose/make-secrets.sh"], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return {path.name: path.read_text(encoding="ascii") for path in (place / ".secrets").iterdir()}


def test_env_file_parsing_tolerates_boms_crlf_quotes_and_spaces(tmp_path: Path) -> None:
    lines = [f"{name}={value}" for name, value in SECRETS.items()]
    wanted = make_secrets(tmp_path / "plain", "\n".join(lines).encode() + b"\n")
    assert wanted["redis_password"] == "2" * 64 + "\n"
    assert wanted["write_token"] == "4" * 64 + "\n"
    others = {
        "windows": ("\ufeff" + "\r\n".join(lines) + "\r\n").encode(),
        "no-last-newline": "\n".join(lines).encode(),
        "quotes": "\n".join(f'{name}="{value}"  # mine' for name, value in SECRETS.items()).encode(),
        "single-quotes": "\n".join(f"{name}='{value}'" for name, value in SECRETS.items()).encode(),
        "spaces": "\n".join(f" export {name} = {value}  # mine" for name, value in SECRETS.items()).encode(),
    }
    assert {name for name, env in others.items() if make_secrets(tmp_path / name, env) != wanted} == set()


def test_containers_can_read_their_mounts_from_a_checkout_made_with_umask_077(tmp_path: Path) -> None:
    make_secrets(tmp_path, "\n".join(f"{name}={value}" for name, value in SECRETS.items()).encode())
    mounted = set(
        re.findall(r"(?:(?<!\.)\./|\bfile: )([\w./]+)(?::/|}|\n)", (APP / "compose.yaml").read_text(encoding="utf-8"))
    )
    assert {"compose/redis", ".secrets/api_tokens"} <= mounted
    for top in mounted:
        for path in (tmp_path / top, *(tmp_path / top).rglob("*")):
            needed = 0o005 if path.is_dir() else 0o004
            assert path.stat().st_mode & needed == needed, path
    assert (tmp_path / ".secrets").stat().st_mode & 0o077 == 0


def test_a_utf16_env_file_is_rejected_with_advice(tmp_path: Path) -> None:
    with pytest.raises(AssertionError, match="save it as UTF-8"):
        make_secrets(tmp_path, "\n".join(f"{name}={value}" for name, value in SECRETS.items()).encode("utf-16"))


def test_requirements_files_have_hashes_and_no_index_url() -> None:
    for name in ("requirements.txt", "requirements-build.txt"):
        lock = (APP / name).read_text(encoding="utf-8")
        assert "://" not in lock
        assert "--index" not in lock
        assert lock.count("==") <= lock.count("--hash=sha256:")
