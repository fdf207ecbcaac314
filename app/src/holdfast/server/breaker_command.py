"""`holdfast breaker`: overrides a circuit breaker of one app instance. Sends one request, without retries."""

from __future__ import annotations

import argparse
import json
import sys
import urllib.error
import urllib.parse
import urllib.request
from pathlib import Path

from ..errors import SettingsError
from ..given_text import read as read_given

TIMEOUT_SEC = 5


def add_arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("node", metavar="NODE")
    how = parser.add_mutually_exclusive_group(required=True)
    how.add_argument("--open", dest="state", action="store_const", const="OPEN", help="stop calling the node")
    how.add_argument("--close", dest="state", action="store_const", const="CLOSED", help="call it even if it fails")
    how.add_argument("--auto", dest="state", action="store_const", const="AUTO", help="clear the override")
    parser.add_argument("--seconds", type=int, default=300, help="override duration, 1 to 3600 (default: 300)")
    parser.add_argument("--url", default="http://127.0.0.1:8000", help="app instance URL (default: %(default)s)")
    parser.add_argument("--token-file", required=True, help="file containing a token with the admin role")


def execute(arguments: argparse.Namespace) -> int:
    """Send the override and print the breaker's new state. Exit codes: 0 done, 2 usage, 3 refused or no answer."""
    url = urllib.parse.urlsplit(arguments.url)
    if url.scheme not in ("http", "https") or not url.hostname:
        raise SettingsError(f"--url is {arguments.url!r}: expected http://host:port")
    try:
        token = read_given(Path(arguments.token_file))
    except (OSError, UnicodeDecodeError) as error:
        raise SettingsError(f"--token-file {arguments.token_file} cannot be read ({type(error).__name__})") from None
    if not token or not token.isascii() or not token.isprintable() or " " in token:
        raise SettingsError(f"--token-file {arguments.token_file}: the file must contain exactly one token")
    body: dict[str, object] = {"state": arguments.state}
    if arguments.state != "AUTO":
        body["seconds"] = arguments.seconds
    request = urllib.request.Request(  # noqa: S310  the scheme was checked
        f"{arguments.url.rstrip('/')}/circuit-breaker/{urllib.parse.quote(arguments.node, safe='')}",
        data=json.dumps(body).encode(),
        headers={"Authorization": f"Bearer {token}", "Content-Type": "application/json"},
        method="POST",
    )
    # Ignore proxy environment variables: a proxy cannot reach the instance, and would see the token.
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with direct.open(request, timeout=TIMEOUT_SEC) as response:
            print(response.read().decode())
            return 0
    except urllib.error.HTTPError as refusal:
        print(f"holdfast breaker: refused: {refusal.read(4096).decode('utf-8', 'replace').strip()}", file=sys.stderr)
    except OSError as error:
        print(f"holdfast breaker: {arguments.url} is unreachable ({error})", file=sys.stderr)
    return 3
