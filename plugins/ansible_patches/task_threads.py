"""Runs module tasks in threads of the main process.

Forking a worker for each task and host costs several times as much as the task.

Ansible is not thread-safe, so the threads are cooperative: only the holder of TURN runs Ansible's code. A task gives it
up while it waits for Mitogen, and the main thread while it waits for results. Hosts still work in parallel. Once the
main thread stops waiting, as on Ctrl-C, no task takes another step. Anything that could block in another way still gets
a process. Importing this module patches Mitogen.

A runbook's own plays never use threads: a failover gains too little from them to justify the risk.
"""

from __future__ import annotations

import collections
import contextlib
import threading
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import mitogen.core
import mitogen.select
from ansible.errors import AnsibleError
from ansible.executor.process.worker import WorkerProcess
from ansible.plugins.loader import action_loader
from ansible_mitogen import process

from . import prepared_workers

TURN = threading.RLock()
#: How often to poll for dead workers and for workers' inventory requests. Results need no polling.
POLL_SECONDS = 0.02
#: Action plugins that can run in a thread, because they wait only for their modules. Modules without an action plugin
#: can too.
ACTIONS = {f"ansible.builtin.{name}" for name in "command copy script service shell template uri".split()}
ACTIONS |= {"host_containers", "host_files", "host_image", "host_packages", "host_units"}
start_otherwise = WorkerProcess.start


@contextlib.contextmanager
def turn_released() -> Iterator[None]:
    TURN.release()
    try:
        yield
    finally:
        TURN.acquire()


class TaskThread(threading.Thread):
    def __init__(self, worker: Any, strategy: ThreadsMixin) -> None:
        super().__init__(daemon=True)
        self.worker, self.strategy = worker, strategy

    def run(self) -> None:
        with self.strategy.slots, TURN:
            try:
                prepared_workers.run_in_place(self.worker)
            except BaseException as error:  # noqa: BLE001 - without a result the play would wait forever
                self.strategy.crash = error


def in_task_thread() -> bool:
    return isinstance(threading.current_thread(), TaskThread)


def releasing_turn(wait: Callable[..., Any]) -> Callable[..., Any]:
    def waiting(*args: Any, **kwargs: Any) -> Any:
        with turn_released() if in_task_thread() and kwargs.get("block", True) else contextlib.nullcontext():
            return wait(*args, **kwargs)

    return waiting


def close_binding(binding: Any) -> None:
    """Close the connection to Mitogen's multiplexer, except in a task thread.

    The threads share one connection, which stays open until the next fork or the end of the play.
    """
    if not in_task_thread():
        binding.model.on_binding_close()


def fits_a_thread(worker: Any) -> bool:
    task, variables = worker._task, worker._task_vars
    if (
        task.until
        or task.retries
        or task.async_val
        or task.timeout
        or task.throttle
        or (task.loop_control and task.loop_control.pause)
    ):
        return False
    if task.delegate_to not in (None, "localhost") or variables.get("ansible_connection", task.connection) not in (
        "ssh",
        "local",
    ):
        return False
    return task.action in ACTIONS or (
        "{" not in task.action and not action_loader.has_plugin(task.action, collection_list=task.collections)
    )


class Results(collections.deque[Any]):
    """The strategy's result queue. It sets an event when a result arrives, so that the strategy need not poll."""

    def __init__(self) -> None:
        super().__init__()
        self.arrived = threading.Event()

    def append(self, result: Any) -> None:
        super().append(result)
        self.arrived.set()


class ThreadsMixin:
    """Makes a strategy run eligible tasks in threads. The strategy must also inherit from Mitogen's StrategyMixin."""

    _tqm: Any
    _loader: Any
    _pending_results: int
    _process_pending_results: Callable[[Any], list[Any]]
    crash: BaseException | None = None

    def run(self, *args: Any, **kwargs: Any) -> Any:
        model = process.get_classic_worker_model()
        self._results = Results()
        self.slots = threading.Semaphore(self._tqm._forks)
        # Threads need a single multiplexer; MITOGEN_CPU_COUNT can start several.
        threaded = len(model._muxes) == 1 and Path(self._loader.get_basedir()).name != "runbooks"

        def start(worker: Any) -> None:
            if prepared_workers.needs_no_process(worker):
                prepared_workers.run_in_place(worker)
            elif threaded and fits_a_thread(worker):
                # Without install_watcher=False, the broker would stop when the thread that created it ends.
                model.broker = model.broker or process.Broker(install_watcher=False)
                TaskThread(worker, self).start()
            else:
                model.on_binding_close()  # a child must not inherit the connection
                prepared_workers.start_process(worker)

        WorkerProcess.start = start
        TURN.acquire()  # not released after an exception, so that unfinished tasks stay suspended
        try:
            result = super().run(*args, **kwargs)  # type: ignore[misc]
        finally:
            model.on_binding_close()
            WorkerProcess.start = start_otherwise
        TURN.release()
        return result

    def _wait_on_pending_results(self, iterator: Any) -> list[Any]:
        results = []
        while self._pending_results > 0 and not self._tqm._terminated:
            if self.crash or self._tqm.has_dead_workers():
                raise AnsibleError("A worker was found in a dead state") from self.crash
            if not self._results:
                with turn_released():
                    self._results.arrived.wait(POLL_SECONDS)
            self._results.arrived.clear()
            results += self._process_pending_results(iterator)
        return results


mitogen.core.Receiver.get = releasing_turn(mitogen.core.Receiver.get)
mitogen.select.Select.get_event = releasing_turn(mitogen.select.Select.get_event)
process.ClassicBinding.close = close_binding
