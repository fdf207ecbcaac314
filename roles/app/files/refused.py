"""Loads the settings as the service does at startup, and prints any error with the role's variable names.

Standard input: {settings, agent}.
"""

import json
import re
import sys
import tempfile
from pathlib import Path

from holdfast.errors import SettingsError
from holdfast.settings import DECLARED, load, load_agent

given = json.load(sys.stdin)
# Placeholders keep the real secrets off the disk. preflight.yml validates the real secrets.
stand_ins = {
    "secret_key": "k" * 32,
    "redis_password": "p" * 32,
    "api_tokens": json.dumps([{"name": "none", "role": "read", "sha256": "0" * 64}]),
}
with tempfile.TemporaryDirectory() as directory:
    for name, content in stand_ins.items():
        (Path(directory) / name).write_text(content)
    try:
        environment = given["settings"] | {"APP_MODE": "ap", "REDIS_TLS": "off", "SECRETS_DIR": directory}
        load(environment)
        if "WITNESS" in environment:
            load_agent(environment | given["agent"] | {"LOCAL_NODES": environment["LOCAL_NODE"]})
    except SettingsError as problem:
        message = str(problem).replace("LOCAL_NODE", "LOCAL_NODES")
        variables = {name: setting.variable or name for name, setting in DECLARED.items()}
        named = re.compile(r"\b[A-Z]+(_[A-Z0-9]+)*\b(?= (is|contains|lists|gives|has)\b|,)")
        print(named.sub(lambda it: variables.get(it[0], f"app_{it[0].lower()}"), message))
