"""The variables that defaults are derived from. playbooks/group_vars and playbooks/vars/shape.yml describe them."""

from collections.abc import Callable, Mapping, Sequence
from typing import Any, NotRequired, TypedDict, get_origin, get_type_hints

from ansible.errors import AnsibleError
from ansible.module_utils.parsing.convert_bool import boolean
from ansible.template import AnsibleUndefined

from ..rollout.versions import Version

#: INI files and -e give strings. Convert them with `enabled` and Jinja's `do_int`.
Switch = bool | str
Number = int | str

Opening = TypedDict("Opening", {"name": str, "ports": list[int], "from": list[str], "protocol": NotRequired[str]})


class Certificate(TypedDict):
    name: str
    owner: int


class EntryPoint(TypedDict):
    role: str
    tasks_from: NotRequired[str]


class Peer(TypedDict):
    name: str
    address: str


class Endpoint(Peer):
    port: int


class Variables(TypedDict, total=False):
    """One host's variables. Those of a group exist only on its hosts."""

    # Ansible
    group_names: list[str]
    groups: Mapping[str, list[str]]
    hostvars: Mapping[str, Mapping[str, Any]]
    inventory_dir: str
    inventory_hostname: str

    # Topology
    app_local_nodes: list[str]
    app_replicas: Number
    backup_server_wanted: Switch
    backup_wanted: Switch
    baseline_keeps_time: Switch
    dns_failover_provider: str
    exporters_monitors: Sequence[Peer]
    load_balancer_names: list[str]
    load_balancer_networks: Sequence[str]
    logs_collector: Peer
    main_region_assumed: str
    monitors_there: Sequence[str]
    public_domain: str
    regions: Mapping[str, Mapping[str, Any]]
    witness_here: bool
    witness_wanted: Switch

    # Firewall
    backup_openings: list[Opening]
    exporters_containers_port: Number
    exporters_host_port: Number
    host_addresses: list[str]
    load_balancer_openings: list[Opening]
    monitor_openings: list[Opening]
    monitoring_openings: list[Opening]
    name_server_openings: list[Opening]
    node_addresses: list[str]
    pki_port: Number
    registry_openings: list[Opening]
    witness_port: Number
    zone_openings: list[Opening]

    # Certificates and secrets
    backup_certificates: list[Certificate]
    backup_endpoints: list[Endpoint]
    certificate_distributors: Sequence[str]
    host_names: list[str]
    logs_collector_pki_roles: list[EntryPoint]
    monitor_certificates: list[Certificate]
    monitor_pki_roles: list[EntryPoint]
    name_server_pki_roles: list[EntryPoint]
    operations_certificates: list[Certificate]
    operations_endpoints: list[Endpoint]
    pki_certificates: list[Certificate]
    pki_edge_endpoints: list[Endpoint]
    pki_node_endpoints: list[Endpoint]
    pki_roles: list[EntryPoint]
    rotation_roles: list[str]
    zone_certificates: list[Certificate]

    # State on the control machine
    ca_directory: str
    evidence_directory: str
    folder_state_directory: str
    images_locked: Mapping[str, Any]
    kept_directory: str
    pki_ca_file: str
    state_in_inventory: bool
    versions_known: list[Version]

    # Preflight's summary
    shape_copy_problems: list[str]
    shape_notifies: bool
    shape_ports_differ: bool
    shape_regions_derived: bool
    shape_unpinned: list[str]


LISTS = {name for name, kind in get_type_hints(Variables).items() if get_origin(kind) is list}


def enabled(switch: Switch) -> bool:
    return bool(boolean(switch, strict=False))


class LazyVariables:
    """Provides `Variables` as Jinja does: a variable is evaluated when it is read, so an unused one cannot fail.

    Reading an undefined variable makes the lookup's result undefined.
    """

    def __init__(self, raw: Mapping[str, Any], template: Callable[[Any], Any]) -> None:
        self._raw, self._template = raw, template

    def __contains__(self, name: str) -> bool:
        return not isinstance(self._evaluate(name), AnsibleUndefined)

    def __getitem__(self, name: str) -> Any:
        return self._checked(name, self._evaluate(name))

    def get(self, name: str, default: object = None) -> Any:
        value = self._evaluate(name)
        return default if isinstance(value, AnsibleUndefined) else self._checked(name, value)

    def _evaluate(self, name: str) -> Any:
        return self._template(self._raw[name]) if name in self._raw else AnsibleUndefined(name=name)

    @staticmethod
    def _checked(name: str, value: Any) -> Any:
        bool(value)  # raises an error that Ansible deferred
        if name not in LISTS:
            return value
        if not isinstance(value, list | tuple):  # `+=` would split a string into characters, and take a mapping's keys
            raise AnsibleError(f"{name} is not a list. Put its value in brackets, or write [] for none.")
        return list(value)
