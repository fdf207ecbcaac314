"""Links between the Markdown pages lead to a file and a heading that exist."""

import re

from holdfast_cli.dev.lint import project_files

from tests.policy.rules import rule_tests


def anchors(page):
    headings = re.findall(r"(?m)^#+ (.*)", re.sub(r"(?ms)^ *```.*?^ *```", "", page.read_text()))
    return {re.sub(r"[^\w -]", "", heading).lower().replace(" ", "-") for heading in headings}


def links_resolve(root):
    broken = []
    for page in (file for file in project_files(root) if file.suffix == ".md"):
        for path, anchor in re.findall(r"\]\((?!\w+:)([^)#]*)#?([^)]*)\)", page.read_text()):
            target = page.parent / path if path else page
            if not target.exists() or (anchor and anchor not in anchors(target)):
                broken.append(f"{page.relative_to(root)}: {path}#{anchor}")
    return broken


GOOD = {
    ".gitignore": "",
    "README.md": "[a](docs/a.md#the-dns-records) [b](https://example.net/x)\n",
    "docs/a.md": "# The `DNS` records\n",
}
BREAKS = [(links_resolve, "docs/a.md", "records", "names"), (links_resolve, "README.md", "docs/a", "docs/b")]
test_project_passes, test_valid_tree_passes, test_broken_tree_fails = rule_tests([links_resolve], GOOD, BREAKS)
