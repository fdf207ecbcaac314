"""Reads the registered result of a command, which has no output if the task was skipped or the host was unreachable."""

import json
from collections.abc import Mapping
from typing import Any

Result = Mapping[str, Any]


def stdout_json(result: Result) -> Any:
    """The JSON object that the command printed, or None. Callers declare its type."""
    stdout = result.get("stdout") or ""
    return json.loads(stdout) if stdout.startswith("{") else None


def error_text(result: Result, default: str) -> str:
    return str(result.get("stderr") or result.get("module_stderr") or result.get("msg", default))


FILTERS = {"stdout_json": stdout_json, "error_text": error_text}
