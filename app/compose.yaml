# Holdfast on one machine, without Ansible and TLS: to try the service and to develop it.
# bin/quickstart generates .env and .secrets/, and starts this. After that, plain `docker compose` commands work here.
# CP answers on http://127.0.0.1:5001, AP on http://127.0.0.1:5002. `docker compose down -v` removes everything.
# Not for production: all three nodes share one disk. Production is playbooks/site.yml.
name: holdfast-try

x-logging: &logging
  driver: json-file
  options: {max-size: 10m, max-file: "3"}

x-hardened: &hardened
  read_only: true
  cap_drop: [ALL]
  security_opt: [no-new-privileges:true]
  logging: *logging

x-node: &node
  <<: *hardened
  image: holdfast-redis-node:try
  restart: unless-stopped
  build:
    context: ../roles/redis_node/files/image
    network: ${BUILD_NETWORK:-default}
    args:
      BASE_IMAGE: ${BASE_IMAGE:-debian:trixie-slim}
  # Writes the ACL from the secret file, then runs the image's own redis-node.
  entrypoint: [/bin/bash, /etc/redis/start-node.sh]
  networks: [nodes]
  secrets: [redis_password]
  tmpfs:
    - /tmp:size=16m,mode=1777
    - /run/holdfast:size=1m,mode=1777
  stop_grace_period: 30s
  deploy:
    resources:
      limits: {cpus: "0.50", memory: 384M, pids: 64}
      reservations: {cpus: "0.10", memory: 64M}
  healthcheck:
    # Without a password Redis answers "-NOAUTH", which proves that it is up.
    test: [CMD, bash, -c, 'exec 3<>/dev/tcp/127.0.0.1/6379 && printf "PING\r\n" >&3 && read -r -t 2 -u 3 line && [ -n "$$line" ]']
    interval: 5s
    timeout: 3s
    retries: 5
    start_period: 5s

x-command: &command
  <<: *hardened
  image: holdfast-app:try
  build: &build
    context: .
    network: ${BUILD_NETWORK:-default}
    args:
      BASE_IMAGE: ${BASE_IMAGE:-debian:trixie-slim}
    secrets: [extra_ca]
  secrets: [secret_key, redis_password, api_tokens]
  tmpfs:
    - /tmp:size=16m,mode=1777
  # Must exceed DRAIN_SEC plus the longest request.
  stop_grace_period: 20s
  deploy:
    resources:
      limits: {cpus: "1.0", memory: 256M, pids: 128}
      reservations: {cpus: "0.10", memory: 64M}

x-app: &app
  <<: *command
  restart: unless-stopped
  depends_on:
    bootstrap: {condition: service_completed_successfully}
  healthcheck:
    test:
      - CMD
      - bash
      - -c
      - 'exec 3<>/dev/tcp/127.0.0.1/8000 && printf "GET /health/live HTTP/1.0\r\n\r\n" >&3 && read -r line <&3 && [[ $$line == *" 200 "* ]]'
    interval: 5s
    timeout: 3s
    retries: 3
    start_period: 10s

x-environment: &environment
  REGION: local
  # .env.example sets DATA_FORMAT=2. An older .env does not set it, so its existing data stays in format 1.
  DATA_FORMAT: ${DATA_FORMAT:-1}
  NODES: db_g1=db_g1:6379,db_g2=db_g2:6379,db_g3=db_g3:6379
  # TLS is not needed: the nodes' network is internal to this machine, and publishes no ports.
  REDIS_TLS: "off"
  # There is no edge here, so X-Forwarded-For is not trusted.
  TRUSTED_PROXY_COUNT: "0"
  LOG_LEVEL: ${LOG_LEVEL:-INFO}
  NETWORK_TIMEOUT_SEC: ${NETWORK_TIMEOUT_SEC:-1.0}
  MAX_STALENESS_MS: ${MAX_STALENESS_MS:-5000}
  RATE_LIMITS: ${RATE_LIMITS:-1000 per hour;100 per minute}

services:
  db_g1:
    <<: *node
    container_name: db_g1
    hostname: db_g1
    environment: {REDIS_NODE_ID: db_g1, REDIS_NODE_INIT: "true"}
    volumes: [./compose/redis:/etc/redis:ro, db_g1:/data]
  db_g2:
    <<: *node
    container_name: db_g2
    hostname: db_g2
    environment: {REDIS_NODE_ID: db_g2, REDIS_NODE_INIT: "true"}
    volumes: [./compose/redis:/etc/redis:ro, db_g2:/data]
  db_g3:
    <<: *node
    container_name: db_g3
    hostname: db_g3
    environment: {REDIS_NODE_ID: db_g3, REDIS_NODE_INIT: "true"}
    volumes: [./compose/redis:/etc/redis:ro, db_g3:/data]

  # Initializes the empty nodes, then exits. Running it again changes nothing.
  bootstrap:
    <<: *command
    command: [bootstrap]
    restart: "no"
    environment: *environment
    networks: [nodes]
    healthcheck: {disable: true}
    depends_on:
      db_g1: {condition: service_healthy}
      db_g2: {condition: service_healthy}
      db_g3: {condition: service_healthy}

  app_cp:
    <<: *app
    container_name: app_cp
    command: [serve]
    environment: {<<: *environment, APP_MODE: cp, ZONE: zone1}
    networks: [nodes, front]
    ports: ["127.0.0.1:5001:8000"]
  app_ap:
    <<: *app
    container_name: app_ap
    command: [serve]
    environment: {<<: *environment, APP_MODE: ap, ZONE: zone1, LOCAL_NODE: db_g1}
    networks: [nodes, front]
    ports: ["127.0.0.1:5002:8000"]

  app_replicate_g1:
    <<: *app
    container_name: app_replicate_g1
    command: [replicate]
    environment: {<<: *environment, APP_MODE: ap, ZONE: zone1, LOCAL_NODE: db_g1}
    networks: [nodes]
  app_replicate_g2:
    <<: *app
    container_name: app_replicate_g2
    command: [replicate]
    environment: {<<: *environment, APP_MODE: ap, ZONE: zone2, LOCAL_NODE: db_g2}
    networks: [nodes]
  app_replicate_g3:
    <<: *app
    container_name: app_replicate_g3
    command: [replicate]
    environment: {<<: *environment, APP_MODE: ap, ZONE: zone3, LOCAL_NODE: db_g3}
    networks: [nodes]

networks:
  nodes:
    internal: true
  front: {}

volumes:
  db_g1: {}
  db_g2: {}
  db_g3: {}

secrets:
  secret_key: {file: .secrets/secret_key}
  redis_password: {file: .secrets/redis_password}
  api_tokens: {file: .secrets/api_tokens}
  extra_ca: {file: "${EXTRA_CA_FILE:-/dev/null}"}
