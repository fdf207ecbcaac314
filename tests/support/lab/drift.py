"""What administrators and their tools do to a running host, each with the difference that the inspection must name."""

import json

#: Subject in `holdfast health` -> the command on lab-c1.
CHANGES = {
    "durability db_g3 appendfsync": "docker exec db_g3 redis-cli config set appendfsync no",
    "durability db_g3 maxmemory-policy": "docker exec db_g3 redis-cli config set maxmemory-policy allkeys-lru",
    "redis db_g3 timeout": "docker exec db_g3 redis-cli config set timeout 30",
    "redis_users db_g3 default": "docker exec db_g3 redis-cli acl setuser default on nopass",
    "containers app_ap_2 state": "docker pause app_ap_2",
    "containers app_cp_1 network": "docker network disconnect holdfast_default app_cp_1",
    "containers edge restart": "docker update --restart no edge",
    "units docker.service": "systemctl disable docker",
    "units holdfast-firewall.service": "systemctl disable holdfast-firewall",
    "units holdfast-backup@db_g3.timer": "systemctl stop holdfast-backup@db_g3.timer",
    "units nftables.service": "systemctl unmask nftables && systemctl enable nftables",
    "firewall rules": "nft insert rule inet holdfast arriving tcp dport 6379 accept",
    "docker rules": "iptables -t nat -F DOCKER",
    "kernel net.ipv4.ip_forward": "sysctl -w net.ipv4.ip_forward=0",
    "kernel net.ipv4.ip_nonlocal_bind": "sysctl -w net.ipv4.ip_nonlocal_bind=0",
}
#: Only a whole `site` repairs these, because the roles write or create them again.
DEPLOYED_AGAIN = {
    "containers node_metrics": "docker rm --force node_metrics",
    "durability db_g3 saved appendfsync": (
        "sed -i 's/^appendfsync always/appendfsync no/' /etc/holdfast/redis/db_g3/redis.conf"
    ),
    "redis db_g3 maxmemory": "docker exec db_g3 redis-cli config set maxmemory 3gb",
    "docker configuration": "echo '{}' > /etc/docker/daemon.json",
}


def health(lab, host):
    result = lab.host(host).run("holdfast health --json")
    assert result.rc in (0, 3, 4), result.stderr
    return json.loads(result.stdout)


def differences(lab, host):
    """Subject -> finding, for the differences that `holdfast health` reports on the host."""
    return {one["labels"]["subject"]: one for one in health(lab, host)["findings"] if "subject" in one["labels"]}
