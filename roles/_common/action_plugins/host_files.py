"""Renders a list of files on the control machine, and has the module host_files write them. See ../README.md."""

import base64
import hashlib
import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleActionFail
from ansible.plugins.action import ActionBase
from ansible.plugins.loader import lookup_loader

#: The key that holds an entry's path, and the state that it stands for.
STATES = {"dest": "file", "directory": "directory", "absent": "absent"}
SOURCES = {"content", "template", "src", "remote_src"}
Entry = dict[str, Any]
Variables = dict[str, Any]


class ActionModule(ActionBase):
    _VALID_ARGS = frozenset({"files", "owner", "group"})

    @classmethod
    def finalize_task_arg(cls, name: str, value: Any, templar: Any, context: Any) -> Any:
        """Leave `files` unevaluated, because an entry's values depend on its own `loop` and `when`."""
        return value if name == "files" else super().finalize_task_arg(name, value, templar, context)

    def run(self, tmp: None = None, task_vars: Variables | None = None) -> dict[str, Any]:
        super().run(tmp, task_vars)
        files, contents = [], {}
        for entry, variables in self._entries(task_vars or {}):
            file = module_entry(entry)
            if (content := self._content(entry, variables)) is not None:
                file["checksum"] = hashlib.sha256(content).hexdigest()
                contents[file["checksum"]] = base64.b64encode(content).decode()
            files.append(file)

        try:
            result: dict[str, Any] = self._execute_module("host_files", {"files": files}, task_vars=task_vars)
            if result.get("needs_contents"):
                arguments = {"files": files, "contents_file": self._upload(json.dumps(contents))}
                result = self._execute_module("host_files", arguments, task_vars=task_vars)
            return result
        finally:
            self._remove_tmp_path(self._connection._shell.tmpdir)

    def _entries(self, task_vars: Variables) -> Iterator[tuple[Entry, Variables]]:
        """Evaluate the entries. Yields one for each loop item whose condition holds, with its variables."""
        defaults = dict(self._task.args)
        for listed in defaults.pop("files"):
            entry = dict(listed)
            condition, loop = entry.pop("when", True), entry.pop("loop", None)
            scopes = [{}] if loop is None else [{"item": item} for item in self._templar.template(loop)]
            for scope in scopes:
                variables = task_vars | scope
                templar = self._templar.copy_with_new_env(available_variables=variables)
                if templar.evaluate_conditional(condition):
                    yield defaults | templar.template(entry), variables

    def _content(self, entry: Entry, variables: Variables) -> bytes | None:
        if "src" in entry:
            return Path(self._loader.get_real_file(self._find_needle("files", entry["src"]))).read_bytes()
        if "template" in entry:
            return self._render(entry["template"], variables).encode(errors="surrogateescape")
        if "content" in entry:
            return str(entry["content"]).encode(errors="surrogateescape")
        return None

    def _render(self, template: str, variables: Variables) -> str:
        lookup = lookup_loader.get("rendered", loader=self._loader, templar=self._templar)
        [text] = lookup.run([template], variables | {"ansible_search_path": self._task.get_search_path()})
        return "" if text is None else str(text)

    def _upload(self, text: str) -> str:
        directory = self._connection._shell.tmpdir or self._make_tmp_path()
        path: str = self._connection._shell.join_path(directory, "contents.json")
        self._transfer_data(path, text)
        self._fixup_perms2((directory, path), execute=False)
        return path


def module_entry(entry: Entry) -> Entry:
    """Check an entry, and convert it to the module's format. The module rejects unknown keys."""
    kinds = entry.keys() & STATES
    if len(kinds) != 1:
        raise AnsibleActionFail(f"An entry needs exactly one of {', '.join(STATES)}, but has {', '.join(entry)}.")
    [kind] = kinds
    if kind == "dest" and (len(entry.keys() & SOURCES) != 1 or "mode" not in entry):
        raise AnsibleActionFail(f"{entry[kind]} needs a mode and exactly one of {', '.join(sorted(SOURCES))}.")
    if any(entry[source] is None for source in entry.keys() & SOURCES):
        raise AnsibleActionFail(f"The content of {entry[kind]} is null. Set the variable that it comes from.")
    options = {key: value for key, value in entry.items() if key not in (kind, "content", "template", "src")}
    return options | {"path": entry[kind], "state": STATES[kind]}
