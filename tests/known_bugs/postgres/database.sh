#!/bin/bash
# Runs PostgreSQL in the foreground with its default durability: database.sh DATA_FOLDER PORT
#
# The first call creates the database. PostgreSQL refuses to run as root, so root runs it as nobody.
set -euo pipefail

# That user cannot enter a private checkout, such as one in /root. All starts share one copy.
use_readable_copy() {
  local source copy unfinished
  source=$(realpath build/postgresql)
  copy=${TMPDIR:-/tmp}/roulette-postgresql-$(sha256sum <"$programs/postgres" | cut -c 1-16)
  if [ ! -e "$copy" ]; then
    unfinished=$(mktemp -d "$copy.XXXXXX")
    tar -C "$source" --exclude={bitcode,doc,locale,man} -cf - . |
      tar -C "$unfinished" --no-same-owner -xf -
    chmod -R a+rX "$unfinished"
    mv -T "$unfinished" "$copy" || rm -r "$unfinished"  # another start was quicker
  fi
  if [ -L "$copy" ] || [ ! -O "$copy" ]; then
    echo "database.sh: $copy is not a folder of root: delete it, or set TMPDIR" >&2
    exit 1
  fi
  programs=$copy/${programs#"$source"/}
}

data=$1 port=$2
programs=$(realpath build/postgresql/bin)
mkdir -p "$data"
set -- env
if [ "$(id -u)" = 0 ]; then
  chown nobody "$data"
  # The folder of the runs is private, so the other user reaches the data through a descriptor.
  exec 9<"$data"
  data=/proc/self/fd/9
  set -- setpriv --reuid=nobody --regid=nogroup --clear-groups
  "$@" test -x "$programs/postgres" || use_readable_copy
  cd /
fi
[ -e "$data/PG_VERSION" ] || "$@" "$programs/initdb" -D "$data" -A trust -U payouts --locale=C
exec "$@" "$programs/postgres" -D "$data" -k "" -h 127.0.0.1 -p "$port" \
  -c jit=off -c shared_buffers=8MB -c max_connections=40
