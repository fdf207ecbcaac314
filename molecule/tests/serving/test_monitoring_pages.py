"""The monitors' dashboards: every graph has data, and a browser renders them."""

import re
import shutil
import subprocess
from pathlib import Path
from urllib.parse import urljoin

import pytest
import requests
import yaml

from tests.support import ROOT
from tests.support.waiting import last_answer

PAGES = yaml.safe_load((ROOT / "roles/monitoring/files/dashboards.yml").read_text())
QUERIES = [query for page in PAGES for panel in page["panels"] for query in panel["queries"].values()]
#: The prefix of drill and backup metrics, which a new lab may lack.
OPTIONAL_METRICS = "holdfast_"


@pytest.fixture(scope="module", params=[0, 1])
def start(lab, request) -> str:
    return lab.data["monitors"][request.param]["url"]


@pytest.fixture(scope="module")
def session(lab) -> requests.Session:
    client = lab.client(role=None)
    client.auth = ("holdfast", Path(lab.data["monitors"][0]["password_file"]).read_text().strip())
    return client


def test_every_dashboard_query_returns_data(session, start):
    """Polls for up to five minutes, because a new monitor needs a minute or more to probe the certificates."""

    def empty_queries() -> list[str]:
        responses = {
            query: session.get(urljoin(start, "/api/v1/query"), params={"query": query}).json() for query in QUERIES
        }
        assert {
            query: response["error"] for query, response in responses.items() if response["status"] != "success"
        } == {}
        return [
            query
            for query, response in responses.items()
            if not response["data"]["result"] and OPTIONAL_METRICS not in query
        ]

    assert last_answer(300, empty_queries, lambda empty: not empty, pause=1) == []


def test_browser_renders_the_dashboards(session, start):
    """The monitor serves all scripts itself. The only outside links go to the other monitor."""
    pages = {name: session.get(urljoin(start, f"{name}.html")) for name in ("index", "service")}
    assert {name: page.status_code for name, page in pages.items()} == {"index": 200, "service": 200}
    needed = {
        found for page in pages.values() for found in re.findall(r'<(?:script src|link [^>]*href)="([^"]+)"', page.text)
    }
    assert len(needed) > 4
    assert {path: session.get(urljoin(start, path)).status_code for path in needed} == dict.fromkeys(needed, 200)

    browser = shutil.which("chromium-headless-shell") or shutil.which("chromium")
    address = urljoin(start, "service.html").replace("//", f"//{':'.join(session.auth)}@")
    options = [
        "--headless",
        "--no-sandbox",
        "--disable-gpu",
        "--ignore-certificate-errors",
        "--virtual-time-budget=20000",
        "--dump-dom",
    ]
    drawn = subprocess.run([browser, *options, address], capture_output=True, text=True, timeout=120).stdout
    assert re.search(r'class="label">east cp<', drawn), drawn[-3000:]
    alerts = re.search(r'<div id="alerts"><div class="note[^>]*>(.*)', drawn)
    assert alerts, drawn[:5000]
    assert 'id="unavailable"' not in alerts[0], alerts[1]
