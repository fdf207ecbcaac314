ARG BASE_IMAGE=debian:trixie-slim
FROM ${BASE_IMAGE}
LABEL org.opencontainers.image.title="Holdfast edge" \
      org.opencontainers.image.description="HAProxy of a zone"
RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get upgrade -y \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends haproxy \
 && apt-get clean && rm -rf /var/lib/apt/lists/* /etc/haproxy \
 && usermod --uid 10003 haproxy && groupmod --gid 10003 haproxy
USER 10003:10003
EXPOSE 5001 5002
STOPSIGNAL SIGUSR1
ENTRYPOINT ["haproxy"]
CMD ["-W", "-db", "-f", "/etc/haproxy/haproxy.cfg"]
