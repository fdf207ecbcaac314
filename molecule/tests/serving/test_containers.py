"""Every container of a deployed zone is confined and exposes no secret."""

import json


def test_container_is_confined(lab, serving_name):
    host = lab.host(serving_name)
    for name in host.check_output("docker ps --format '{{.Names}}'").split():
        state = json.loads(host.check_output(f"docker inspect {name}"))[0]
        assert state["Config"]["User"] not in ("", "0", "root"), name
        assert state["HostConfig"]["ReadonlyRootfs"], name
        assert state["HostConfig"]["CapDrop"] == ["ALL"] and not state["HostConfig"]["CapAdd"], name
        assert "no-new-privileges:true" in state["HostConfig"]["SecurityOpt"], name
        assert state["HostConfig"]["Memory"] > 0 and state["HostConfig"]["NanoCpus"] > 0, name
        assert state["HostConfig"]["LogConfig"]["Config"] == {"max-file": "3", "max-size": "10m"}, name
        assert state["State"]["Health"]["Status"] == "healthy", name
        assert "@sha256:" in state["Config"]["Image"], name


def test_docker_inspect_and_ps_show_no_secret(lab, serving_name):
    host = lab.host(serving_name)
    shown = host.check_output("docker inspect $(docker ps -q)") + host.check_output("ps -eo args")
    files = host.check_output(
        "cat /etc/holdfast/app/secrets/secret_key; echo; cat /etc/holdfast/app/secrets/redis_password"
    )
    secrets = files.split()
    assert len(secrets) == 2
    for secret in secrets:
        assert secret not in shown
