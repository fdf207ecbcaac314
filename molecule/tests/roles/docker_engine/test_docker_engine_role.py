"""Role docker_engine: the effect of the daemon's settings on containers, registry access and the Compose project."""

import json

import pytest

from tests.support.programs import succeeded


@pytest.fixture(scope="module")
def image(host, address):
    """Build a minimal image that contains only sleep(1), and return its name."""
    name = f"{address}:5000/sleep"
    host.check_output(f"tar -ch /bin/sleep $(ldd /bin/sleep | grep -o '/[^ ]*') | docker import - {name}")
    return name


@pytest.fixture
def inspect(host, image):
    """Starts a container, and returns a function that inspects it."""
    container = host.check_output(f"docker run --detach {image} /bin/sleep infinity")
    yield lambda: host.docker(container).inspect()
    host.check_output(f"docker rm --force {container}")


def test_docker_is_installed_from_debians_package_and_starts_at_boot(host):
    assert host.package("docker.io").is_installed
    assert host.service("docker").is_running and host.service("docker").is_enabled


def test_container_logs_are_rotated(inspect):
    assert inspect()["HostConfig"]["LogConfig"]["Config"] == {"max-file": "3", "max-size": "10m"}


def test_containers_survive_a_restart_of_the_engine(host, inspect):
    before = inspect()["State"]["Pid"]
    # the unit allows only three starts a minute
    host.check_output("systemctl reset-failed docker && systemctl restart docker")
    assert inspect()["State"]["Pid"] == before != 0


def test_networks_come_from_the_address_pool(host):
    network = json.loads(host.check_output("docker network inspect $(docker network create pooled)"))[0]
    host.check_output("docker network rm pooled")
    assert network["IPAM"]["Config"][0]["Subnet"].startswith("10.201.")


def test_only_root_has_the_registrys_credentials(host, image):
    host.check_output(f"docker push {image}")
    assert host.run(f"docker --config /nonexistent pull {image}").failed
    assert host.file("/root/.docker/config.json").mode == 0o600


def test_compose_project_is_valid_and_keeps_other_roles_files(host, run_role):
    host.check_output("echo 'services: {kept: {image: kept}}' > /opt/holdfast/first.yaml")
    succeeded(run_role())
    project = json.loads(host.check_output("cd /opt/holdfast && docker compose config --format json"))
    assert (project["name"], list(project["services"])) == ("holdfast", ["kept"])
