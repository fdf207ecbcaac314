"""Reduces the cost of Ansible's workers, which are forked per task and host and each load the same plugins and
templates.

Plugins are loaded before the fork, and compiled templates are shared through a disk cache. Tasks that only compute, or
are skipped, run in the main process, because a fork takes longer than they do.
"""

from __future__ import annotations

import contextlib
import hashlib
import marshal
import os
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from ansible._internal._task import TaskContext
from ansible._internal._templating._jinja_bits import AnsibleEnvironment, _TemplateCompileContext
from ansible.errors import AnsibleError
from ansible.executor.process.worker import WorkerProcess
from ansible.executor.task_executor import TaskExecutor
from ansible.plugins.loader import action_loader, filter_loader, lookup_loader, test_loader

original_compile = AnsibleEnvironment.compile
start_process = WorkerProcess.start
#: Actions that contact no host and never block. add_host and group_by are excluded: they wait for the main
#: thread, and would deadlock.
COMPUTING = {
    f"ansible.builtin.{name}"
    for name in "assert debug fail include_role include_tasks set_fact set_stats validate_argument_spec".split()
} | {"assert_all", "review_change"}


def load_plugins() -> None:
    for loader in (filter_loader, test_loader):
        list(loader.all())
    for loader in (action_loader, lookup_loader):
        list(loader.all(class_only=True))


@contextlib.contextmanager
def task_context(worker: Any, task: Any) -> Iterator[dict[str, Any]]:
    """The context that a worker process runs its task in. Yields a copy of the task's variables."""
    variables = dict(worker._task_vars)
    with TaskContext.create(task, variables, worker._host.name) as context:
        try:
            yield variables
        finally:
            context._new_secrets.unregister()  # Ansible releases this tracker only when the process exits


def run_in_place(worker: Any) -> None:
    """`WorkerProcess._run` without the fork."""
    host, queue = worker._host, worker._final_q
    task = worker._task.copy(exclude_tasks=True)  # values templated for one host must not reach the next
    shared = worker._play_context, worker._loader, worker._shared_loader_obj, queue, worker._variable_manager
    with task_context(worker, task):
        task.squash()
        result = TaskExecutor(host, *shared).run()
        result.finalize_registered_values()
        task.ignore_errors, task.ignore_unreachable = result.ignore_errors, result.ignore_unreachable
        queue.send_task_result(host, task, result)


def is_skipped(worker: Any) -> bool:
    task = worker._task
    if not task.when or task.loop is not None:  # a loop evaluates the condition per item
        return False
    # the worker hits the same error and reports it
    with task_context(worker, task) as variables, contextlib.suppress(AnsibleError):
        return not task._resolve_conditional(task.when, variables)
    return False


def needs_no_process(worker: Any) -> bool:
    task = worker._task
    return (task.action in COMPUTING and not (task.until or task.retries)) or is_skipped(worker)


def compute_in_place() -> None:
    def start(self: Any) -> None:
        if needs_no_process(self):
            run_in_place(self)
        else:
            start_process(self)

    WorkerProcess.start = start


def share_templates(directory: str) -> None:
    """Cache compiled templates in `directory`. It must be private to the user, because its contents are executed."""
    cache_directory = Path(directory) / "templates"
    cache_directory.mkdir(mode=0o700, exist_ok=True)
    loaded: dict[tuple[Any, ...], Any] = {}

    def compile_once(
        self: Any, source: Any, name: Any = None, filename: Any = None, raw: bool = False, defer_init: bool = False
    ) -> Any:
        if not isinstance(source, str) or name or filename or raw:
            return original_compile(self, source, name, filename, raw, defer_init)
        key = settings(self), defer_init, str(source)
        if key not in loaded:
            loaded[key] = load_or_compile(self, source, defer_init)
        return loaded[key]

    def load_or_compile(self: Any, source: str, defer_init: bool) -> Any:
        compiled = cache_directory / hashlib.sha256(f"{settings(self)} {defer_init} {source}".encode()).hexdigest()
        with contextlib.suppress(FileNotFoundError):
            return marshal.loads(compiled.read_bytes())
        code = original_compile(self, source, None, None, False, defer_init)
        draft = compiled.with_suffix(f".{os.getpid()}")
        with contextlib.suppress(OSError):  # a full disk must not fail the task
            draft.write_bytes(marshal.dumps(code))
            draft.replace(compiled)
        return code

    AnsibleEnvironment.compile = compile_once


def settings(environment: Any) -> tuple[Any, ...]:
    """The Jinja settings that affect compilation, for the cache key.

    A template can override some of them in its first line.
    """
    context = _TemplateCompileContext.current(optional=True)
    starts = environment.block_start_string, environment.variable_start_string, environment.comment_start_string
    ends = environment.block_end_string, environment.variable_end_string, environment.comment_end_string
    lines = environment.line_statement_prefix, environment.line_comment_prefix, environment.newline_sequence
    spaces = environment.trim_blocks, environment.lstrip_blocks, environment.keep_trailing_newline
    return type(environment).__name__, starts, ends, lines, spaces, context and context.escape_backslashes
