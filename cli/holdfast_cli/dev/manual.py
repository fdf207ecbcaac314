"""MkDocs hooks that build the manual from pages written for a Git host.

The site has the repository's layout, so the same relative links work in both.
"""

import os
import re
from pathlib import Path

from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.files import File, Files, InclusionLevel
from mkdocs.structure.pages import Page

CONTENTS = "docs/README.md"
#: Pages that the navigation omits, because docs/alerts/README.md and docs/variables.md list them.
INDEXED_ELSEWHERE = ("docs/alerts/*.md", "roles/*/README.md")
RELATIVE_LINK = re.compile(r"(?<=\]\()(?!\w+:)[^)#]+")
#: A linked file of any other type gets a page that shows its text, because a browser would only download it.
VIEWABLE = (".md", ".png", ".svg")


def on_config(config: MkDocsConfig) -> None:
    """Take the navigation from the contents page: each heading, with the links that start its table's rows."""
    config.nav = [{"Overview": "README.md"}, {"Contents and glossary": CONTENTS}]
    for section in (_root(config) / CONTENTS).read_text().split("\n## ")[1:]:
        links = re.findall(r"(?m)^\| \[(.+?)\]\((.+?)\)", section)
        if links:
            pages = [{title: _resolve(CONTENTS, link)} for title, link in links]
            config.nav.append({section.splitlines()[0]: pages})


def on_files(files: Files, config: MkDocsConfig) -> Files:
    """Collect the README, the pages of docs/ and roles/, and everything that they link to."""
    root = _root(config)
    patterns = ("README.md", "docs/**/*.md", *INDEXED_ELSEWHERE)
    pending = [str(path.relative_to(root)) for pattern in patterns for path in root.glob(pattern)]
    found: dict[str, File] = {}
    while pending:
        name = pending.pop()
        if name in found or not (root / name).is_file():  # MkDocs reports the broken link
            continue
        found[name] = _file(name, config)
        if name.endswith(".md"):
            pending += [_resolve(name, link) for link in RELATIVE_LINK.findall(found[name].content_string)]
    theme = [file for file in files if file.src_dir != config.docs_dir]
    return Files([*theme, *(found[name] for name in sorted(found))])


def on_page_markdown(markdown: str, page: Page, **_: object) -> str:
    """Link source files to their pages, and give lists the indentation and blank lines that Python-Markdown needs."""
    if page.file.generated_by:
        return markdown
    lines, in_code, padding = [], False, ""
    for line in markdown.splitlines():
        if not in_code:
            line = RELATIVE_LINK.sub(lambda link: link[0] if link[0].endswith(VIEWABLE) else f"{link[0]}.md", line)
            padding = " " * (-(len(line) - len(line.lstrip())) % 4)
            if re.match(r"\d+\. ", line):
                lines.append("")
        lines.append(padding + line)
        if line.lstrip().startswith("```"):
            in_code = not in_code
    return "\n".join(lines)


def on_page_content(html: str, **_: object) -> str:
    """Unescape pipes in table cells. Python-Markdown keeps the backslash in code, which breaks a copied command."""
    return re.sub(r"<td.*</td>", lambda cell: cell[0].replace(r"\|", "|"), html)


def on_post_build(config: MkDocsConfig) -> None:
    """Turn the search index into a script, because a page that was opened from a file cannot fetch JSON."""
    index = Path(config.site_dir, "search/search_index.json")
    index.with_suffix(".js").write_text(f"const searchIndex = {index.read_text()};\n")
    index.unlink()


def _file(name: str, config: MkDocsConfig) -> File:
    if not name.endswith(VIEWABLE):
        content = f"# {name}\n\n````\n{(_root(config) / name).read_text()}\n````\n"
        return File.generated(config, f"{name}.md", content=content, inclusion=InclusionLevel.NOT_IN_NAV)
    file = File(name, str(_root(config)), config.site_dir, config.use_directory_urls)
    if any(Path(name).match(pattern) for pattern in INDEXED_ELSEWHERE):
        file.inclusion = InclusionLevel.NOT_IN_NAV
    return file


def _resolve(page: str, link: str) -> str:
    return os.path.normpath(Path(page).parent / link)


def _root(config: MkDocsConfig) -> Path:
    return Path(config.docs_dir).parent
