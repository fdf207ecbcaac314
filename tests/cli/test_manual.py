"""The manual's build refuses broken links, and its site works from files, without a network."""

import shutil
import subprocess
from pathlib import Path

import pytest
from holdfast_cli.dev import lint

from app.tests.integration.browser import Browser
from tests.support import ROOT

pytestmark = pytest.mark.long
TABLE = "| run |\n| --- |\n| `c \\| d` |\n"
PAGES = {
    "README.md": "# Home\n\n[The role](roles/lamp/README.md#bulbs), [its unit](docs/lamp.service)\n",
    "docs/README.md": "# Contents\n\n## Guides\n\n| page |\n| --- |\n| [Steps](steps.md) |\n",
    "docs/steps.md": "# Steps\n\n1. Run:\n\n   ```\n   a\n     b\n   ```\n\n   Look.\n2. Wait.\n\n" + TABLE,
    "docs/lamp.service": "[Unit]\n",
    "roles/lamp/README.md": "# lamp\n\n## Bulbs\n\nSet `lamp_power_watts` on \\<host>.\n",
}


def build(root: Path, pages: dict[str, str]) -> subprocess.CompletedProcess[str]:
    setup = (".gitignore", "mkdocs.yml", "cli/holdfast_cli/dev/manual.py")
    copied = {name: (ROOT / name).read_text() for name in setup}
    for name, text in (copied | pages).items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)
    shutil.copytree(ROOT / ".config/mkdocs", root / ".config/mkdocs")
    [command] = [command for command in lint.commands(root) if Path(command[0]).name == "mkdocs"]
    return subprocess.run(command, cwd=root, capture_output=True, text=True)


def test_broken_links_and_unlisted_pages_fail_the_build(tmp_path):
    broken = {"README.md": "[a](docs/steps.md#no-anchor) [b](no-file.yml)\n", "docs/unlisted.md": "# Unlisted\n"}
    done = build(tmp_path, PAGES | broken)
    assert done.returncode == 1 and done.stderr.count("WARNING") == 3, done.stderr
    assert all(name in done.stderr for name in ("no-anchor", "no-file.yml", "unlisted.md")), done.stderr


def test_the_site_can_be_read_and_searched_from_files(tmp_path):
    done = build(tmp_path, PAGES)
    assert done.returncode == 0, done.stderr
    with Browser(tmp_path) as browser:
        browser.open(tmp_path / ".cache/manual/docs/steps.html", 390)
        assert browser.evaluate("document.querySelector('ol').children.length") == 2
        assert browser.evaluate("document.querySelector('ol pre').textContent.trim()") == "a\n  b"
        assert browser.evaluate("document.querySelector('td').textContent") == "c | d"

        browser.evaluate("document.forms[0].q.value = 'POWER_watts bulb'")
        browser.evaluate("document.forms[0].append(document.createElement('button'))")  # stands in for the Enter key
        browser.follow("form button")
        assert "<host>" in browser.evaluate("document.querySelector('#results').textContent")
        browser.follow("#results a")
        assert browser.evaluate("location.href").endswith("/roles/lamp/index.html#bulbs")
        assert [url for url in browser.requests if not url.startswith("file:")] == []
