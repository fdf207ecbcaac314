"""Sends the requests on stdin to the backup server with this host's credentials, or with none as `stranger`.

Prints each method, path and status.
"""

import base64
import re
import ssl
import sys
import urllib.error
import urllib.request
from pathlib import Path

place = Path("/etc/holdfast/backup/restic/repository").read_text()
user, password, server = re.match(r"rest:https://([^:]+):([^@]+)@([^/]+)/", place).groups()
trust = ssl.create_default_context(cafile="/etc/holdfast/backup/restic/ca.pem")
known = (
    {}
    if "stranger" in sys.argv
    else {"Authorization": "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()}
)
for line in sys.stdin:
    method, path = line.split()
    request = urllib.request.Request(
        f"https://{server}/{path}", data=b"x" if method == "POST" else None, method=method, headers=known
    )
    try:
        status = urllib.request.urlopen(request, timeout=10, context=trust).status
    except urllib.error.HTTPError as refused:
        status = refused.code
    print(method, path, status)
