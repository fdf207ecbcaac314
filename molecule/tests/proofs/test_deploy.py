"""A changed setting reaches every instance of the service while clients write and read."""

from tests.support.lab.clients import play
from tests.support.lab.rotations import load
from tests.support.lab.watched import no_new_alerts


def test_deploy_fails_no_request_and_raises_no_alert(lab):
    instances = "docker ps --filter name=^app_ --format '{{.ID}}' | sort"
    before = {name: set(lab.host(name).check_output(instances).split()) for name in lab.serving}
    try:
        with load(lab), no_new_alerts(lab):
            done = play("playbooks/site.yml", "--tags", "app", variables={"app_log_level": "INFO"})
            assert done.returncode == 0, done.stdout[-4000:]
        for name, old in before.items():
            assert not old & set(lab.host(name).check_output(instances).split()), (
                f"the instances on {name} were not replaced"
            )
    finally:
        assert play("playbooks/site.yml", "--tags", "app").returncode == 0
