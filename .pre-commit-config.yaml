---
# Runs the linters and policy tests from this checkout's .venv, which bin/test creates. Downloads nothing.
repos:
  - repo: local
    hooks:
      - id: lint
        name: ruff, yamllint, shellcheck, mypy
        language: system
        entry: env PYTHONPATH=cli .venv/bin/python -m holdfast_cli.dev.lint ruff yamllint shellcheck mypy
        always_run: true
        pass_filenames: false
      - id: ansible-lint
        name: ansible-lint
        language: system
        entry: env PYTHONPATH=cli .venv/bin/python -m holdfast_cli.dev.lint ansible-lint
        files: ^(playbooks|runbooks|roles|inventories|molecule)/
        pass_filenames: false
      - id: policy
        name: policy tests
        language: system
        entry: .venv/bin/python -m pytest -q tests/policy
        always_run: true
        pass_filenames: false
