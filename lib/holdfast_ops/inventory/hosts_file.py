"""Renders a one-file inventory, for `holdfast-deploy init` and the lab."""

import json
import re

from . import team
from .decisions import Decisions, Host

#: Words that YAML parses as a boolean or null unless they are quoted.
YAML_KEYWORDS = re.compile("true|false|yes|no|on|off|null|y|n", re.I)
#: The rate limit for tokens. It is written into new inventories instead of being a role default, so that existing
#: deployments keep their limits.
TOKEN_LIMIT = "app_token_rate_limits: 60000 per minute  # for each token without a limit of its own"  # noqa: S105
ACCESS = {
    "s3": '{s3_key_id: "{{ vault_backup_s3_key_id }}", s3_secret_key: "{{ vault_backup_s3_secret_key }}"}',
    "sftp": '{ssh_key: "{{ vault_backup_ssh_key }}", host_keys: []}'
    "  # add the server's /etc/ssh/ssh_host_ed25519_key.pub",
}


def state_variable(state: str) -> str:
    """The production_state_dir setting. It looks up $HOME at run time, because operators share the inventory."""
    value = re.sub("^~/", "{{ lookup('ansible.builtin.env', 'HOME') }}/", state)
    return f"production_state_dir: {json.dumps(value, ensure_ascii=False)}"


def text(answers: Decisions, state: str, playbook_command: str) -> str:
    """Render hosts.yml.

    It does not depend on key order or the directory's name: tools reorder keys, and people rename directories.
    """
    zones = [host for host in answers.hosts if host.zone]
    regions = list(dict.fromkeys(host.region for host in zones))
    operations = next((host for host in answers.hosts if not host.zone), zones[0])
    # One monitor and name server per region, so that monitoring and DNS survive the loss of either.
    monitors = [operations, *(next(host for host in zones if host.region == region) for region in regions[1:])]
    if answers.round_trip_ms and len(regions) == 1:
        monitors = zones[:2]  # not the operations host, which may share a site with the other monitor
    lines = [
        (
            "# Holdfast inventory. All other settings are derived from it; "
            "a variable that you add under vars overrides its default."
        ),
        "all:",
        "  children:",
        "    zones:",
        "      children:",
    ]
    for region in regions:
        network = [f"          vars: {{private_network: {_yaml(region)}}}"] if answers.regions_apart else []
        lines += [f"        region_{region}:", *network, "          hosts:"]
        members = [host for host in zones if host.region == region]
        numbers = {zone: number for number, zone in enumerate(sorted(host.zone for host in members), 1)}
        lines += [
            (
                f"            {_yaml(host.name)}: {{{_addresses(host, answers)}, zone: "
                f"{_yaml(host.zone)}, node_number: {numbers[host.zone]}}}"
            )
            for host in members
        ]
    in_main_region = f", private_network: {_yaml(regions[0])}" if answers.regions_apart else ""
    own = "{}" if operations.zone else f"{{{_addresses(operations, answers)}{in_main_region}}}"
    lines += [
        f"    operations: {{hosts: {{{_yaml(operations.name)}: {own}}}}}  # runs the registry and the backup server",
        f"    monitors: {_members(monitors)}",
    ]
    if answers.domain and len(monitors) > 1:
        lines.append(f"    name_servers: {_members(monitors)}  # delegate the domain to these hosts")
    key = f", ansible_ssh_private_key_file: {_yaml(answers.key)}" if answers.key else ""
    jump = f", ansible_ssh_common_args: {_yaml(f'-o ProxyJump={answers.jump_host}')}" if answers.jump_host else ""
    lines += [
        "    holdfast:",
        "      children: {zones: {}, operations: {}}",
        f"      vars: {{ansible_user: {_yaml(answers.user)}{key}{jump}}}",
        "  vars:",
        f"    main_region: {_yaml(regions[0])}"
        "  # one node per host, active at first; do not change it after a failover",
        f"    {state_variable(state)}  # logs, tokens to hand out",
        f"    {team.command_setting(playbook_command)}",
        f"    public_domain: {_yaml(answers.domain)}",
        f"    firewall_admin_networks: {json.dumps(answers.admins)}  # allowed to use SSH",
        f"    served_networks: {json.dumps(answers.clients)}  # allowed to use the API",
        f"    {TOKEN_LIMIT}",
        f"    backup_repository: {_yaml(answers.backups or '{{ operations_repository }}')}",
    ]
    if answers.round_trip_ms:
        lines.append(
            f"    zone_round_trip_ms: {answers.round_trip_ms}"
            "  # the slowest between two sites; sets timeouts and the latency alert"
        )
    if answers.backups:
        lines.append(f"    backup_access: {ACCESS[answers.backups.partition(':')[0]]}")
    if to := answers.alerts:
        config = f'{to.field}: "{{{{ {to.variable} }}}}", send_resolved: true'
        lines.append(
            f"    monitoring_receivers: [{{name: critical, {to.integration}: [{{{config}}}]}}]  # gets warnings too"
        )
    return "\n".join(lines) + "\n"


def _addresses(host: Host, answers: Decisions) -> str:
    """A host's address variables, without those that equal their defaults."""
    ssh = _yaml(host.ssh) if host.ssh else host.address if answers.jump_host else host.public or host.address
    given = {"ansible_host": ssh, "address": host.address if host.address != ssh else "", "public_address": host.public}
    return ", ".join(f"{name}: {value}" for name, value in given.items() if value)


def _members(hosts: list[Host]) -> str:
    return f"{{hosts: {{{', '.join(f'{_yaml(host.name)}: {{}}' for host in hosts)}}}}}"


def _yaml(value: str) -> str:
    """Format a YAML string, with JSON quoting where needed."""
    return (
        value
        if re.fullmatch(r"[A-Za-z~/][\w./~@-]*", value) and not YAML_KEYWORDS.fullmatch(value)
        else json.dumps(value, ensure_ascii=False)
    )
