"""The earlier release is deployed on empty servers, stores data and backups, and is armed."""

import shutil

from holdfast_ops.lab.inventory import address_prefix

from tests.support import ROOT
from tests.support.lab.backed_up import back_up, take_restore_point
from tests.support.lab.clients import kv_client, wait_until_ready
from tests.support.lab.journey import BINARY, FROM_0_2, PLACE, RELEASE, Operator, recall, remember, write_data
from tests.support.lab.own_servers import SERVERS, SITE, make_hosts
from tests.support.local_servers import free_port
from tests.support.repositories.servers import Sshd


def test_set_up_empty_servers_and_an_sftp_server():
    assert (ROOT / ".venv/bin/restic").exists(), "restic is missing: run bin/test to install it"
    shutil.rmtree(PLACE, ignore_errors=True)
    PLACE.mkdir(mode=0o700)
    make_hosts()
    remember("server", Sshd(f"{address_prefix()}.1"))
    remember("port", free_port())
    remember("acknowledged", set())
    Operator().install(RELEASE)


def test_init_writes_the_inventory(user, link):
    server = recall("server")
    user.init_two_regions(f"--host=lab-ops1,{user.hosts['lab-ops1']['address']}")
    user.set_variables("backup", backup_repository=server.url_through(link), backup_access=server.authorize(user.home))
    user.set_variables("witness", witness_wanted=True)
    if FROM_0_2:
        user.adapt_old_defaults()
    else:
        user.set_variables("tfstate", app_tfstate=True)


def test_the_release_is_deployed(user):
    user.run_cli(*SITE)
    user.hands_out_the_token()
    shutil.copy(user.file.parent / "pki/ca.pem", PLACE)
    remember("version", user.recorded_version())
    wait_until_ready(user)


def test_the_release_stores_data_and_backups_and_is_armed(user, load):
    assert user.running_images() == {recall("version")["images"]["app"]}
    write_data(user, "before")
    client = kv_client(user, user.edges[0]["cp"])
    client.put("restored", BINARY)
    remember("restore_point", take_restore_point(user, SERVERS))
    client.put("restored", "overwritten by mistake")
    for _ in range(2):  # a restore reads the second snapshot after its target time
        back_up(user, SERVERS)
    (PLACE / "kit.ini").write_text(user.run_cli("kit", "-i", "mine"))
    user.arms()
