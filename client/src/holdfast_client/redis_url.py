"""Validates a Redis URL, because redis-py treats an invalid database as 0, and quotes parts of an unescaped password in
its errors.
"""

import re
from urllib.parse import parse_qsl, urlsplit

from .export_file import BadFile

SCHEMES = ("redis://", "rediss://", "unix://")
#: The allowed URL parameters. Apart from db, none changes what is read. rediss:// also allows redis-py's ssl_*
#: parameters.
PARAMETERS = (
    "db username password protocol client_name lib_name lib_version encoding encoding_errors max_connections "
    "health_check_interval retry_on_timeout socket_timeout socket_connect_timeout socket_keepalive socket_read_size"
).split()
MALFORMED = (
    "the Redis URL is malformed. Give redis://[USER@]HOST:PORT/DB with one host and a numeric DB, "
    "and the password in REDISCLI_AUTH"
)


def check(url: str) -> None:
    """Raise BadFile if the URL is invalid. The message never includes text that could be part of a password."""
    try:
        parts = urlsplit(url)
        port, parameters = parts.port, parse_qsl(parts.query, keep_blank_values=True)
    except ValueError:
        raise BadFile(MALFORMED) from None
    if (
        "#" in url
        or port == 0
        or any("@" in name + value for name, value in parameters if name not in ("username", "password"))
    ):
        raise BadFile(MALFORMED)
    databases = {value for name, value in parameters if name == "db"}
    if parts.scheme == "unix":
        if parts.netloc.rpartition("@")[2] not in ("", "localhost") or "@/" in parts.path:
            raise BadFile("the Redis URL is malformed. Give unix:///PATH?db=DB, and the password in REDISCLI_AUTH")
    elif database := parts.path.strip("/"):
        databases.add(database)
    if not all(re.fullmatch("[0-9]+", database) for database in databases):
        raise BadFile(MALFORMED)
    if len(databases) > 1:
        raise BadFile("the Redis URL names two databases. Remove the parameter db")
    after_password = False
    for name, _ in parameters:
        if name not in PARAMETERS and not (name.startswith("ssl_") and parts.scheme == "rediss"):
            fix = (
                "For TLS, use rediss://"
                if name.startswith(("ssl", "tls")) and parts.scheme != "rediss"
                else "Remove it"
            )
            raise BadFile(
                MALFORMED if after_password else f"the Redis URL's parameter {name!r} is not supported. {fix}"
            )
        after_password |= name == "password"
