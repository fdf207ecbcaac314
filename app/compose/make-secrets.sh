#!/bin/sh
# Turns .env into the secret files the containers read (.secrets/, next to compose.yaml). Run it again after a change.
# Files are used because secrets in a container's environment show in `docker inspect`, and Compose cannot put secrets
# from its own environment into containers with a read-only root file system. The directory is closed to other users;
# the files in it are world-readable because Compose mounts them unchanged, and the containers run as users 10001 and 10002.
set -eu
umask 022
cd "$(dirname "$0")/.."

[ -f .env ] || { echo "make-secrets: there is no .env: bin/quickstart creates it" >&2; exit 2; }
if [ "$(LC_ALL=C tr -d '\000' < .env | wc -c)" -ne "$(wc -c < .env)" ]; then
  echo "make-secrets: .env is saved as UTF-16 (\"Unicode\"): save it as UTF-8" >&2; exit 2
fi

lines=$(sh compose/normalize-env.sh < .env)

# Warn about the names in .env that neither this script nor compose.yaml reads, and those that are set twice.
names=$(printf '%s\n' "$lines" | sed -n 's/^\([A-Za-z_][A-Za-z0-9_-]*\)[=:].*/\1/p')
for name in $names; do
  case $name in SECRET_KEY | REDIS_PASSWORD | READ_TOKEN | WRITE_TOKEN | ADMIN_TOKEN | COMPOSE_*) continue ;; esac
  grep -qF "\${$name:-" compose.yaml ||
    echo "WARNING: $name in .env is ignored. compose.yaml lists the settings that you can change here." >&2
done
for name in $(printf '%s\n' "$names" | sort | uniq -d); do
  echo "WARNING: .env sets $name more than once, and only the last counts." >&2
done

# Print the value of the variable named $1 in .env. Rejects placeholders and short values.
value() {
  found=$(printf '%s\n' "$lines" | sed -n "s/^$1=//p" | tail -n 1)
  case $found in
    '' | *'<'* | *'>'* | [Cc]hange* | [Ss]ecret* | [Pp]assword* | [Ee]xample*)
      echo "make-secrets: $1 in .env is missing or a placeholder: openssl rand -hex 32" >&2; exit 2 ;;
  esac
  if [ "${#found}" -lt 32 ]; then
    echo "make-secrets: $1 in .env has fewer than 32 characters: openssl rand -hex 32" >&2; exit 2
  fi
  printf '%s' "$found"
}

# macOS may have only shasum.
sha256() { if command -v sha256sum > /dev/null; then sha256sum; else shasum -a 256; fi; }
digest() { printf '%s' "$1" | sha256 | cut -d' ' -f1; }

secret_key=$(value SECRET_KEY)
redis_password=$(value REDIS_PASSWORD)
read_token=$(value READ_TOKEN)
write_token=$(value WRITE_TOKEN)
admin_token=$(value ADMIN_TOKEN)

# The nodes run as user 10002 and must be able to read compose/redis, whatever the checkout's umask. It holds no secrets.
chmod a+rx compose/redis
chmod a+r compose/redis/*

mkdir -p .secrets
chmod 0700 .secrets
rm -f .secrets/secret_key .secrets/redis_password .secrets/api_tokens .secrets/read_token .secrets/write_token .secrets/admin_token
printf '%s\n' "$secret_key" > .secrets/secret_key
printf '%s\n' "$redis_password" > .secrets/redis_password
# Plain tokens for the user; no container gets these.
printf '%s\n' "$read_token" > .secrets/read_token
printf '%s\n' "$write_token" > .secrets/write_token
printf '%s\n' "$admin_token" > .secrets/admin_token
chmod 0400 .secrets/read_token .secrets/write_token .secrets/admin_token
cat > .secrets/api_tokens <<TOKENS
[
  {"name": "reader", "role": "read", "sha256": "$(digest "$read_token")"},
  {"name": "writer", "role": "write", "sha256": "$(digest "$write_token")"},
  {"name": "admin", "role": "admin", "sha256": "$(digest "$admin_token")", "rate_limit": "unlimited"}
]
TOKENS
chmod 0444 .secrets/secret_key .secrets/redis_password .secrets/api_tokens
if selinuxenabled 2> /dev/null; then
  chcon -R -t container_file_t compose/redis .secrets || echo "make-secrets: SELinux may deny the containers these files" >&2
fi
echo "make-secrets: wrote .secrets/secret_key, .secrets/redis_password, .secrets/api_tokens, and the tokens themselves beside them"
