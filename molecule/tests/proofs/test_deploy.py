"""A changed setting reaches every instance of the service while clients write and read."""

from clients import play
from rotations import load
from watched import nobody_woken


def test_a_deploy_is_noticed_by_nobody(lab):
    instances = "docker ps --filter name=^app_ --format '{{.ID}}' | sort"
    before = {name: set(lab.host(name).check_output(instances).split()) for name in lab.serving}
    try:
        with load(lab), nobody_woken(lab):
            done = play("playbooks/site.yml", "--tags", "app", variables={"app_log_level": "INFO"})
            assert done.returncode == 0, done.stdout[-4000:]
        for name, old in before.items():
            assert not old & set(lab.host(name).check_output(instances).split()), f"the control: {name} was to get new instances"
    finally:
        assert play("playbooks/site.yml", "--tags", "app").returncode == 0
