#!/bin/sh
# Changes the service's password on db_g2, and closes its connections.
set -e
sed -i '/^user service/s/#[0-9a-f]*/#0000000000000000000000000000000000000000000000000000000000000000/' /etc/holdfast/redis/db_g2/users.acl
docker exec db_g2 redis-cli -e acl load
docker exec db_g2 redis-cli -e client kill user service
