---
# `.venv/bin/mkdocs build --strict` writes the manual to .cache/manual/index.html, which needs no server or network.
site_name: Holdfast
site_dir: .cache/manual
use_directory_urls: false
# Adds the pages outside docs/, and takes the navigation from docs/README.md.
hooks:
  - cli/holdfast_cli/dev/manual.py

theme:
  name: readthedocs
  custom_dir: .config/mkdocs
  highlightjs: false  # it would load from a CDN
  search_index_only: true  # search.js replaces MkDocs's search client, which needs a web server
  navigation_depth: 2

markdown_extensions:
  - pymdownx.escapeall
  - pymdownx.superfences
  - pymdownx.highlight:
      use_pygments: false
  - toc:
      permalink: true

validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn
