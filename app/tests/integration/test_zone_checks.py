"""A rollout's check of a zone must be answered by that zone. Uses real edges, instances and nodes."""

from app.tests.integration.three_zones import three_zones
from tests.support.role_modules import load
from tests.support.waiting import wait_for


def test_an_edge_that_reaches_none_of_its_instances_fails_its_check(tmp_path, monkeypatch):
    checks = load("safeguards", "zone_checks")
    with three_zones(tmp_path, "cp") as (a, _, _):
        monkeypatch.setattr(checks, "CA_FILE", str(a.directory / "tls/ca.pem"))
        wait_for("zone a passes", lambda: checks.readiness("127.0.0.1", a.port, "a", "a") == checks.READY)
        for backend in ("zone", "writes", "live"):
            a.admin(f"set server cp_{backend}/app_cp_1 state maint")
        wait_for("another zone answers", lambda: checks.readiness("127.0.0.1", a.port, "", "a") == checks.READY)
        assert checks.readiness("127.0.0.1", a.port, "a", "a") not in checks.WORKING
