# Hands a planned switchover to this region's hosts. Once all workers run, they need no control machine: see
# holdfast/region/switchover.py.
- name: Start the switchover worker
  ansible.builtin.command:
    # The worker runs with the nodes' user and credentials, because it changes their replication roles.
    cmd: >-
      docker compose run --detach --name switchover --no-deps --user 10002:10002
      --volume /etc/holdfast/redis:/host/redis --volume /etc/holdfast/tls/redis_node:/host/tls:ro
      --env REDIS_TLS_CA_FILE=/host/tls/ca.pem --env REDIS_TLS_CERT_FILE=/host/tls/tls.crt
      --env REDIS_TLS_KEY_FILE=/host/tls/tls.key --env LOCAL_NODES={{ __region_local_nodes | join(',') }}
      --env SECRETS_DIR=/host/redis/{{ __region_local_nodes | first }}/secrets --env REDIS_USERNAME=operator
      --env REDIS_PASSWORD_SECRET=operator_password --env PEER_REGION={{ region_other | quote }} app_cp_1 switchover
      --epoch={{ region_epoch | int }} --reason={{ region_reason | quote }}
      --advertise={{ region_advertise_address | quote }}
    chdir: /opt/holdfast
    expand_argument_vars: false
  changed_when: true

- name: Wait for the switchover
  ansible.builtin.shell: >-
    test "$(timeout 100 docker wait switchover)" = 0 || { docker logs --tail 5 switchover > /dev/null; exit 1; }
  changed_when: false
