# Holdfast: one image for `serve`, `replicate`, `bootstrap` and `probe`. Build context: this directory.
# A company CA bundle for the package index can be handed in: --secret id=extra_ca,src=/path/to/bundle.pem
# A mirror of the package index: --build-arg PIP_INDEX_URL=...
ARG BASE_IMAGE=debian:trixie-slim

# bash (in the base image) is used by the container health check.
FROM ${BASE_IMAGE} AS with_python
RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get upgrade -y \
 && apt-get install -y --no-install-recommends python3 \
 && apt-get clean && rm -rf /var/lib/apt/lists/*

FROM with_python AS build
RUN apt-get update \
 && apt-get install -y --no-install-recommends ca-certificates python3-venv \
 && rm -rf /var/lib/apt/lists/*
WORKDIR /src
COPY requirements.txt requirements-build.txt ./
ARG PIP_INDEX_URL
# pip and the build backend get an environment of their own, so that they do not end up in the image.
RUN --mount=type=secret,id=extra_ca,required=false \
    if [ -s /run/secrets/extra_ca ]; then export PIP_CERT=/run/secrets/extra_ca; fi \
 && export PIP_DISABLE_PIP_VERSION_CHECK=1 PIP_NO_CACHE_DIR=1 \
 && python3 -m venv /opt/build \
 && /opt/build/bin/pip install --require-hashes --only-binary=:all: -r requirements-build.txt \
 && python3 -m venv --without-pip /opt/holdfast \
 && /opt/build/bin/pip --python /opt/holdfast install --require-hashes --only-binary=:all: -r requirements.txt
COPY pyproject.toml README.md ./
COPY src ./src
RUN export PIP_DISABLE_PIP_VERSION_CHECK=1 PIP_NO_CACHE_DIR=1 PIP_NO_INDEX=1 \
 && /opt/build/bin/pip wheel --no-deps --no-build-isolation --wheel-dir /wheel . \
 && /opt/build/bin/pip --python /opt/holdfast install --no-deps /wheel/*.whl

FROM with_python
ARG VERSION=unknown
ARG REVISION=unknown
LABEL org.opencontainers.image.title="holdfast" \
      org.opencontainers.image.description="Key-value service with a CP and an AP face" \
      org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.revision="${REVISION}" \
      io.holdfast.leases="1" \
      io.holdfast.tfstate="1" \
      io.holdfast.data-format="2"
COPY --from=build /opt/holdfast /opt/holdfast
ENV PATH=/opt/holdfast/bin:/usr/local/bin:/usr/bin:/bin \
    PYTHONDONTWRITEBYTECODE=1 \
    PYTHONUNBUFFERED=1
USER 10001:10001
EXPOSE 8000
ENTRYPOINT ["holdfast"]
CMD ["serve"]
