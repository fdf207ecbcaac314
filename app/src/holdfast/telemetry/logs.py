"""The two JSON-lines streams on standard output: operational (filtered by LOG_LEVEL) and audit (always on).

ASCII escaping keeps each entry on one line, so client input cannot forge one. `serve` writes through a non-blocking
``Output``; other commands use an ordinary blocking stream.
"""

from __future__ import annotations

import json
import logging
import sys
import time
from datetime import UTC, datetime
from functools import lru_cache
from json.encoder import encode_basestring_ascii as _quote
from typing import Any, TextIO

from .output import Output

LOG = logging.getLogger("holdfast")
AUDIT = logging.getLogger("holdfast-audit")
_output: Output | None = None
Fields = tuple[tuple[str, str | int | None], ...]


def event(logger: logging.Logger, level: int, name: str, /, **fields: Any) -> None:
    """Log one entry. ``name`` is a stable, upper-case event name; put variable data in ``fields``."""
    if logger.isEnabledFor(level):
        logger.log(level, name, extra={"fields": fields})


def _stamp(created: float) -> str:
    second, micros = divmod(round(created * 1e6), 1_000_000)
    return f"{_second(second)}.{micros // 1000:03d}+00:00"


@lru_cache(maxsize=1)
def _second(second: int) -> str:
    return f"{datetime.fromtimestamp(second, UTC):%Y-%m-%dT%H:%M:%S}"


class JsonLines(logging.Formatter):
    def __init__(self, stream_name: str, static: dict[str, str]) -> None:
        super().__init__()
        self._static = {"stream": stream_name, **static}
        self._encoded = lru_cache(maxsize=256)(self._encode)

    def line(self, created: float, name: str, common: Fields, own: dict[str, str | None]) -> str:
        """An INFO entry as text, with its end of line. ``created``: seconds since the Unix epoch."""
        rest = "".join([f', "{field}": {"null" if text is None else _quote(text)}' for field, text in own.items()])
        return f'{{"ts": "{_stamp(created)}", {self._encoded(name, common)}{rest}}}\n'

    def _encode(self, name: str, common: Fields) -> str:
        return json.dumps({"level": "INFO", **self._static, "event": name, **dict(common)})[1:-1]

    def format(self, record: logging.LogRecord) -> str:
        entry: dict[str, Any] = {
            "ts": _stamp(record.created),
            "level": record.levelname,
            **self._static,
            "event": record.getMessage(),
            **getattr(record, "fields", {}),
        }
        if record.exc_info:
            entry["exception"] = self.formatException(record.exc_info)
        return json.dumps(entry, ensure_ascii=True, default=str)


class OutputHandler(logging.Handler):
    def __init__(self, output: Output, stream: str) -> None:
        super().__init__()
        self.output, self.stream = output, stream

    def emit(self, record: logging.LogRecord) -> None:
        try:
            self.output.write(self.stream, self.format(record) + "\n")
        except Exception:  # as logging's own handlers do
            self.handleError(record)


def audit_line(name: str, common: Fields, own: dict[str, str | None]) -> None:
    """Write an INFO audit entry exactly as ``event`` would, but without the cost of a log record.

    Many entries share the fields in ``common``, so their JSON is cached.
    """
    for handler in AUDIT.handlers:
        formatter = handler.formatter
        if isinstance(handler, OutputHandler) and isinstance(formatter, JsonLines):
            handler.output.write("audit", formatter.line(time.time(), name, common, own))
        elif isinstance(handler, logging.StreamHandler) and isinstance(formatter, JsonLines):
            handler.stream.write(formatter.line(time.time(), name, common, own))
            handler.stream.flush()
        else:
            fields = {**dict(common), **own}
            record = AUDIT.makeRecord(AUDIT.name, logging.INFO, "", 0, name, (), None, extra={"fields": fields})
            handler.handle(record)


def output() -> Output | None:
    """The non-blocking ``Output`` behind both streams, if one is configured."""
    return _output


def configure(level: str, static: dict[str, str], out: TextIO | Output | None = None) -> None:
    """Set both streams up. ``static`` is in every entry (mode, zone). Calling it again replaces the set-up."""
    global _output
    _output = out if isinstance(out, Output) else None
    for logger, name, threshold in ((logging.getLogger(), "log", level), (AUDIT, "audit", "INFO")):
        handler: logging.Handler = (
            OutputHandler(out, name) if isinstance(out, Output) else logging.StreamHandler(out or sys.stdout)
        )
        handler.setFormatter(JsonLines(name, static))
        logger.handlers[:] = [handler]
        logger.setLevel(threshold)
    AUDIT.propagate = False
    logging.getLogger("werkzeug").setLevel(logging.ERROR)
