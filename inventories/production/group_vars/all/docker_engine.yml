# Log rotation for each container. Older lines are deleted, so ship logs elsewhere before you lower these.
# Disk needed on a zone host: (2 x app_replicas + 4 containers, including backup) x max_files x max_size. Here: 8 x 3 x
# 10 MB = 240 MB.
docker_engine_log_max_size: 10m
docker_engine_log_max_files: 3

# Address ranges for container networks and Docker's default bridge. Set them if preflight reports that your network
# overlaps Docker's defaults (172.17.0.0/16 to 172.31.0.0/16, 192.168.0.0/16). Choose ranges that no peer or client
# uses. Deployed hosts keep their networks; roles/docker_engine/README.md explains how to change them.
# docker_engine_address_pools: [{base: 198.51.100.0/24, size: 28}]
# docker_engine_bip: 203.0.113.1/28

# Set this if the hosts' MTU (see `ip link`) is below 1500, as on a VPN or overlay network. Otherwise large responses
# hang.
# docker_engine_mtu: 1450
