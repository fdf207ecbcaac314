# The control machine for bin/lab and bin/test. Each command gets a new container, so whatever they would install with apt belongs here.
FROM debian:trixie-slim

RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
      ca-certificates curl docker-cli git iproute2 iptables openssh-client openssl procps python3-venv tini vde-switch vde-wirefilter \
      bind9-libs bsdextrautils chromium-headless-shell fonts-dejavu-core redis-tools \
      libedit2 libgnutls30 libnftables1 libseccomp2 libwrap0 libwtmpdb0 \
 && apt-get clean

COPY ca /usr/local/share/ca-certificates
# The checkout usually belongs to another user than root.
RUN update-ca-certificates && git config --system safe.directory '*'
ENV LANG=C.UTF-8 PIP_CERT=/etc/ssl/certs/ca-certificates.crt
# Signals go to the whole process group, as they do from a terminal.
ENTRYPOINT ["tini", "-s", "-g", "--"]
