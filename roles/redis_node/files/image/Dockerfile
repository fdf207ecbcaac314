ARG BASE_IMAGE=debian:trixie-slim
FROM ${BASE_IMAGE}
LABEL org.opencontainers.image.title="Holdfast node" \
      org.opencontainers.image.description="Redis with a start guard: no start on data that vanished or belongs to another node"
RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get upgrade -y \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends redis-server redis-tools prometheus-redis-exporter \
 && apt-get clean && rm -rf /var/lib/apt/lists/* /var/lib/redis /etc/redis \
 && useradd --system --uid 10002 --user-group --no-create-home --home-dir /data --shell /usr/sbin/nologin node \
 && install -d -o 10002 -g 10002 -m 0700 /data
COPY --chmod=0755 redis-node redis-cli /usr/local/bin/
USER 10002:10002
WORKDIR /data
EXPOSE 6379
ENTRYPOINT ["redis-node"]
