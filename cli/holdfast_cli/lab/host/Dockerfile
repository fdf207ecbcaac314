# A Debian host for the lab: systemd as PID 1, an SSH server, sudo and Python, like a fresh cloud instance.
# What the playbooks install is only downloaded here, so that five hosts do not fetch it five times. Until `apt-get update` a host knows no other
# package: to read Debian's whole list takes apt longer than most installations.
ARG BASE_IMAGE=debian:trixie-slim
FROM ${BASE_IMAGE}

RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
      ca-certificates dbus iproute2 iputils-ping openssh-server procps python3 python3-apt sudo systemd systemd-sysv \
 && rm -f /etc/ssh/ssh_host_* /etc/machine-id \
 && systemctl mask systemd-modules-load.service systemd-udevd.service systemd-udev-trigger.service \
      systemd-firstboot.service systemd-networkd-wait-online.service getty.target console-getty.service \
 && useradd --create-home --shell /bin/bash admin \
 && echo 'admin ALL=(ALL) NOPASSWD: ALL' > /etc/sudoers.d/admin \
 && install -d -m 0700 -o admin -g admin /home/admin/.ssh \
 && printf '[Service]\nExecStartPre=/usr/bin/ssh-keygen -A\n' > /tmp/keys.conf \
 && install -D -m 0644 /tmp/keys.conf /etc/systemd/system/ssh.service.d/keys.conf && rm /tmp/keys.conf

ARG CACHED_PACKAGES=""
# apt has checked them against Debian's signature. Of two sources of one package it takes the first.
# Debian's image for Docker would have apt read its lists anew at each call (docker-clean).
RUN rm -f /etc/apt/apt.conf.d/docker-clean \
 && apt-get install -y --no-install-recommends --download-only ${CACHED_PACKAGES} \
 && mkdir /var/cache/lab && cd /var/cache/lab \
 && for deb in ../apt/archives/*.deb; do \
      name=$(basename "$deb" | tr -d %) && mv "$deb" "$name" && dpkg-deb --field "$name" \
      && printf 'Filename: ./%s\nSize: %s\nSHA256: %.64s\n\n' "$name" "$(stat -c %s "$name")" "$(sha256sum "$name")" || exit; \
    done > Packages \
 && echo 'deb [trusted=yes] file:/var/cache/lab ./' > /tmp/lab.list \
 && apt-get update -o Dir::Etc::SourceList=/tmp/lab.list -o Dir::Etc::SourceParts=/dev/null \
 && touch /etc/apt/sources.list && cat /etc/apt/sources.list >> /tmp/lab.list && mv /tmp/lab.list /etc/apt/sources.list \
 && apt-get clean

# The machine's AppArmor profiles attach by path, even in an unconfined container. Ubuntu's profile for its own rsyslogd
# denies Holdfast's files, so have dpkg install the lab's at another path. AppArmor matches the target of a link.
RUN mkdir -p /usr/libexec/lab \
 && dpkg-divert --local --rename --divert /usr/libexec/lab/rsyslogd --add /usr/sbin/rsyslogd \
 && ln -s ../libexec/lab/rsyslogd /usr/sbin/rsyslogd

# `bin/lab up` and `reset` install here, once, what the playbooks would install on every host.
# The first boot enables every unit. Mask those that the playbooks mask: nftables.service would flush the rules for Docker's DNS.
ARG INSTALLED_PACKAGES=""
RUN if [ -n "${INSTALLED_PACKAGES}" ]; then \
      DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends ${INSTALLED_PACKAGES} \
      && systemctl mask auditd.service audit-rules.service nftables.service; \
    fi

COPY boot.sh /boot.sh
STOPSIGNAL SIGRTMIN+3
ENTRYPOINT ["/bin/sh", "/boot.sh"]
