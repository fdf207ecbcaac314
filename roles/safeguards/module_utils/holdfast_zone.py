"""What the modules of role safeguards share."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

from ansible.module_utils.holdfast_host import containers, output

#: Has a file for each rollout step that has begun on this host and has not passed its checks.
STEPS = Path("/etc/holdfast/rollout")


def zone_containers() -> dict[str, Any]:
    labels = ["--filter=label=com.docker.compose.project=holdfast", "--filter=label=com.docker.compose.oneoff=False"]
    found: dict[str, Any] = containers(*output("docker", "ps", "--all", "--quiet", *labels).split())
    return found


def certificate_names() -> list[str]:
    """The DNS names in the edge's certificate, each as DNS:NAME."""
    names = output("openssl", "x509", "-noout", "-ext", "subjectAltName", "-in", "/etc/holdfast/tls/edge/tls.crt")
    return re.findall(r"DNS:[^,\s]+", names)
