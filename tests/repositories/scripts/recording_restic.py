#!/usr/bin/python3
"""A fake restic that records its arguments and environment beside itself."""

import json
import os
import pathlib
import sys

pathlib.Path(__file__).with_name("started").write_text(json.dumps({"words": sys.argv[1:], "env": dict(os.environ)}))
