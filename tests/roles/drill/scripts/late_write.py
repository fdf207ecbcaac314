"""late_write.py URL TOKEN_FILE ARGUMENT ...: runs `holdfast ARGUMENT ...`, but the first `probe report` fails.

Before it does, that run's first AP write reaches URL again, like one that timed out at an instance that was starting.
"""

import json
import os
import sys
from pathlib import Path
from urllib.request import Request, urlopen

url, token_file, *arguments = sys.argv[1:]
if arguments[1] == "report" and not (marker := Path(arguments[2]).with_name("written_late")).exists():
    run = json.loads(Path(arguments[2]).read_text().splitlines()[0])["run"]
    headers = {"Authorization": f"Bearer {Path(token_file).read_text()}"}
    urlopen(Request(f"{url}/write/__drill:{run}:ap-ap:w1", b"late", headers)).close()
    marker.touch()
    sys.exit(1)
os.execv(sys.executable, [sys.executable, "-m", "holdfast", *arguments])
