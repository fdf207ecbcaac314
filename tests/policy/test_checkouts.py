"""A checkout on Windows must keep LF line endings. Git's default there is CRLF, which breaks shell scripts."""

import shutil
import subprocess
from pathlib import Path

from holdfast_cli.dev.lint import project_files

from tests.support import ROOT


def git(place: Path, *arguments: str | Path) -> str:
    own = ("-c", "user.name=test", "-c", "user.email=test@example.net", "-c", "init.defaultBranch=main")
    return subprocess.run(["git", *own, *arguments], cwd=place, capture_output=True, text=True, check=True).stdout


def changed_by_windows(place: Path, files: list[Path]) -> list[str]:
    """The files that differ after a clone with core.autocrlf=true, the default on Windows."""
    for path in files:
        copy = place / "from" / path.relative_to(ROOT)
        copy.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(path, copy, follow_symlinks=False)
    git(place / "from", "init", "--quiet")
    git(place / "from", "add", "--all", "--force")
    git(place / "from", "commit", "--quiet", "--no-verify", "--message=x")
    git(place, "clone", "--quiet", "--config", "core.autocrlf=true", place / "from", "to")
    names = [path.relative_to(ROOT) for path in files]
    return [str(name) for name in names if (place / "to" / name).read_bytes() != (ROOT / name).read_bytes()]


def test_no_file_is_changed_by_a_checkout_on_windows(tmp_path):
    files = [path for path in project_files(ROOT) if path.is_file() and not path.is_symlink()]
    names = {str(path.relative_to(ROOT)) for path in files}
    assert {"app/compose/make-secrets.sh", "roles/redis_node/files/image/redis-node", "bin/lab"} < names
    assert changed_by_windows(tmp_path, files) == []


def test_control_without_gitattributes_a_script_is_changed(tmp_path):
    assert changed_by_windows(tmp_path, [ROOT / "app/compose/make-secrets.sh"]) == ["app/compose/make-secrets.sh"]
