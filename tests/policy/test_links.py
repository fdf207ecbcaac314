"""Links lead to a file and a heading that exist: those between the pages, those in code and those of past releases."""

import re
import subprocess

import pytest
from holdfast_cli.dev.lint import project_files

from tests.policy.rules import rule_tests
from tests.support import ROOT
from tests.support.releases import LAST_RELEASE

RELEASED = "tests/policy/released_links.txt"
#: Tests and developers' tools show their text to no operator.
NOT_SHOWN = ("tests/", "app/tests/", "molecule/", "cli/holdfast_cli/dev/")


def slug(heading):
    return re.sub(r"[^\w -]", "", heading).lower().replace(" ", "-")


def anchors(page):
    headings = re.findall(r"(?m)^#+ (.*)", re.sub(r"(?ms)^ *```.*?^ *```", "", page.read_text()))
    return set(map(slug, headings))


def exists(target, anchor):
    return target.exists() and (not anchor or anchor in anchors(target))


def shown_links(name, text):
    """The pages and headings that a file sends operators to, as docs/PAGE.md or docs/PAGE.md#ANCHOR.

    Of the Markdown files, only alert pages count, because the monitors serve them with their links as plain paths.
    """
    if re.fullmatch(r"docs/alerts/\w+\.md", name) and name != "docs/alerts/README.md":
        return {name, *(f"docs/{link}" for link in re.findall(r"\]\(\.\./(\w[^)]*)\)", text))}
    if name.endswith(".md") or name.startswith(("docs/", *NOT_SHOWN)):
        return set()
    quoted = {f"{page}#{slug(heading)}" for heading, page in re.findall(r'"([\w .]+)" in (docs/[\w-]+\.md)', text)}
    return quoted | set(re.findall(r"\bdocs/[\w/-]+\.md(?:#[\w-]+)?", text))


def broken(root, links):
    return [link for link in sorted(links) if not exists(root / link.partition("#")[0], link.partition("#")[2])]


def released_links(root):
    return {line for line in (root / RELEASED).read_text().splitlines() if not line.startswith("#")}


def links_resolve(root):
    found = []
    for page in (file for file in project_files(root) if file.suffix == ".md"):
        for path, anchor in re.findall(r"\]\((?!\w+:)([^)#]*)#?([^)]*)\)", page.read_text()):
            if not exists(page.parent / path if path else page, anchor):
                found.append(f"{page.relative_to(root)}: {path}#{anchor}")
    return found


def links_in_code_resolve(root):
    files = {str(file.relative_to(root)): file.read_text(errors="ignore") for file in project_files(root)}
    return [f"{name}: {link}" for name, text in files.items() for link in broken(root, shown_links(name, text))]


def released_links_resolve(root):
    return broken(root, released_links(root))


def links_of(release):
    """What `shown_links` finds in a commit, or None if this clone lacks it."""
    command = ["git", "grep", "-I", "--null", "-e", r"docs/", "-e", r"\](\.\./", "-e", "^# [A-Z]", release]
    found = subprocess.run(command, cwd=ROOT, capture_output=True, text=True)
    lines = (line.removeprefix(f"{release}:").split("\0") for line in found.stdout.split("\n") if line)
    return None if found.returncode else {link for name, *_, text in lines for link in shown_links(name, text)}


def test_the_list_has_the_links_of_the_last_release():
    if (links := links_of(LAST_RELEASE)) is None:
        pytest.skip("this clone lacks the last release")
    assert "docs/networks.md#packet-size" in links, "the search no longer finds a known link"
    assert sorted(links - released_links(ROOT)) == [], f"add these to {RELEASED}"


GOOD = {
    ".gitignore": "",
    "README.md": "[a](docs/a.md#the-dns-records) [b](https://example.net/x)\n",
    "docs/a.md": "# The `DNS` records\n\n## Lamps\n\n## Bulbs\n",
    "docs/old.md": "# Old\n",
    "lamp.py": "print('docs/a.md#lamps', 'See \"Lamps\" in docs/a.md.')\n",
    RELEASED: "# A comment.\ndocs/a.md#bulbs\ndocs/old.md\n",
}
BREAKS = [
    (links_resolve, "docs/a.md", "records", "names"),
    (links_resolve, "README.md", "docs/a", "docs/b"),
    (links_in_code_resolve, "lamp.py", "#lamps", "#lights"),
    (links_in_code_resolve, "lamp.py", '"Lamps"', '"Lights"'),
    (links_in_code_resolve, "lamp.py", "docs/a", "docs/b"),
    (released_links_resolve, "docs/a.md", "Bulbs", "Tubes"),
    (released_links_resolve, "docs/old.md", "", ""),
]
test_project_passes, test_valid_tree_passes, test_broken_tree_fails = rule_tests(
    [links_resolve, links_in_code_resolve, released_links_resolve], GOOD, BREAKS
)
