"""An earlier release, installed with pip, for the upgrade proofs."""

from holdfast_ops import paths
from holdfast_ops.lab.inventory import address_prefix

from tests.support.lab.own_servers import SITE, Deployer
from tests.support.releases import OLD_RELEASES_PYTHON

ZONES = {"lab-a1": "east,a", "lab-b1": "east,b", "lab-c1": "east,c", "lab-dr1": "west,d"}
REASON = "reason='a test of the upgrade'"


class Installed(Deployer):
    """Deploys release 78c018f the way its users did: installed with pip, with an inventory from `init`."""

    def deploys_the_release(self) -> None:
        self.install("78c018f", OLD_RELEASES_PYTHON)
        self.init_two_regions()
        self.adapt_old_defaults()
        self.run_cli(*SITE)

    def init_two_regions(self, *options: str) -> None:
        given = [f"--host={name},{self.hosts[name]['address']},{zone}" for name, zone in ZONES.items()]
        given += ["--user=admin", f"--key={paths.SSH_KEY}", f"--admins={address_prefix()}.1"]
        self.run_cli(
            "init", "mine", *given, *options, "--domain=holdfast.test", "--clients=any", "--backups=operations"
        )
        self.set_container_variables()

    def adapt_old_defaults(self) -> None:
        """Before 0.3.0, the default rate limit is too low for the load. One instance per mode saves CPU."""
        self.set_variables("small", app_replicas=1, app_rate_limits="unlimited")

    def downgrades(self) -> None:
        self.install("78c018f", OLD_RELEASES_PYTHON)
        self.run_cli("hosts", "-i", "mine", "--tags", "docker_engine")
        self.run_cli(*SITE)
