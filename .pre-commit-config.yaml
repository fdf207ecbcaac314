---
# The fast half of `bin/test lint` and the policy tests, from this checkout's own .venv (bin/test makes it). Nothing is fetched.
repos:
  - repo: local
    hooks:
      - id: ruff-check
        name: ruff check
        language: system
        entry: .venv/bin/ruff check --force-exclude
        types_or: [python, pyi]
      - id: ruff-format
        name: ruff format
        language: system
        entry: .venv/bin/ruff format --check --force-exclude
        types_or: [python, pyi]
      - id: yamllint
        name: yamllint
        language: system
        entry: .venv/bin/yamllint --strict
        types: [yaml]
      - id: shellcheck
        name: shellcheck
        language: system
        entry: .venv/bin/shellcheck
        types: [shell]
      - id: mypy
        name: mypy
        language: system
        entry: .venv/bin/mypy cli/holdfast_cli
        files: ^cli/holdfast_cli/.*\.py$
        pass_filenames: false
      - id: mypy-app
        name: mypy (app)
        language: system
        entry: .venv/bin/mypy --config-file app/pyproject.toml app/src/holdfast
        files: ^app/src/.*\.py$
        pass_filenames: false
      - id: ansible-lint
        name: ansible-lint
        language: system
        entry: .venv/bin/ansible-lint --offline -q
        files: ^(playbooks|runbooks|roles|inventories|molecule)/
        pass_filenames: false
      - id: policy
        name: policy tests
        language: system
        entry: .venv/bin/python -m pytest -q tests/policy
        always_run: true
        pass_filenames: false
