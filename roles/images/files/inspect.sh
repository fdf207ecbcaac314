#!/bin/sh
# Runs inside an image, as any user, and writes only to /tmp. Prints its packages and their pending updates, separated by tabs:
#   deb      name version architecture       a Debian package
#   python   name version                    a Python package under /opt
#   pending  name version candidate          Debian has a security update or a point release of it
#   below    name version fixed              it is older than a fixed version given as a name=version argument
# Exit 3: the image has no source of security updates, so they cannot be checked.
# Every command reads from /dev/null, because the script itself arrives on standard input.
set -eu
cd /  # the image's working directory may be closed to this user

dpkg-query --show --showformat='deb\t${Package}\t${Version}\t${Architecture}\n' < /dev/null

for python in /opt/*/bin/python3; do
    [ -x "$python" ] || continue
    "$python" -c '
from importlib.metadata import distributions
for name, version in sorted({(d.metadata["Name"], d.version) for d in distributions()}):
    print("python", name, version, sep="\t")
' < /dev/null
done

state=$(mktemp --directory)
mkdir -p "$state/lists/partial"
cat > "$state/apt.conf" << SETTINGS
Dir::State::Lists "$state/lists"; Dir::Cache "$state"; Acquire::Languages "none"; Acquire::GzipIndexes "false";
SETTINGS
apt-get -c "$state/apt.conf" --quiet=2 --option APT::Update::Error-Mode=any --option pkgCacheFile::Generate=false update < /dev/null >&2
# Keep only the installed packages: indexing all of Debian takes time and memory that a serving host may not have.
installed=$(dpkg-query --show --showformat='${Package} ' < /dev/null)
for list in "$state"/lists/*_Packages; do
    [ -f "$list" ] || continue
    awk -v names="$installed" 'BEGIN { split(names, all); for (i in all) wanted[all[i]] }
                               /^Package: / { keep = $2 in wanted } keep' "$list" > "$state/filtered"
    mv "$state/filtered" "$list"
done
if ! apt-cache -c "$state/apt.conf" policy < /dev/null | grep --quiet '[a-z]-security/'; then
    echo "the image has no source of Debian's security updates in /etc/apt" >&2
    exit 3
fi
# Count every package that the Dockerfiles' `apt-get upgrade` would install: security fixes without an advisory come only in point releases,
# and are not marked as such.
apt-get -c "$state/apt.conf" --simulate --fix-broken upgrade < /dev/null > "$state/upgrade"
sed -n 's/^Inst \([^ ]*\) \[\([^ ]*\)\] (\([^ ]*\) .*/pending\t\1\t\2\t\3/p' "$state/upgrade" > "$state/pending"
# A security update counts even if apt would hold it back.
# shellcheck disable=SC2046  # one argument per package
apt-cache -c "$state/apt.conf" policy $(dpkg-query --show --showformat='${binary:Package} ' < /dev/null) < /dev/null |
    awk '/^[^ ]/ { name = $1; sub(/:$/, "", name) }
         /^  Installed: / { installed = $2 }
         /^ (\*\*\*|   ) [^ ]/ { version = $1 == "***" ? $2 : $1 }
         / [a-z]+-security\// { print name "\t" installed "\t" version }' |
    while IFS='	' read -r name installed version; do
        if dpkg --compare-versions "$installed" lt "$version"; then
            printf 'pending\t%s\t%s\t%s\n' "$name" "$installed" "$version"
        fi
    done >> "$state/pending"
awk '!seen[$2]++' "$state/pending"

for wanted in "$@"; do
    name=${wanted%%=*} fixed=${wanted#*=}
    installed=$(dpkg-query --show --showformat='${Version}' "$name" 2> /dev/null < /dev/null) || continue
    if dpkg --compare-versions "$installed" lt "$fixed"; then
        printf 'below\t%s\t%s\t%s\n' "$name" "$installed" "$fixed"
    fi
done
