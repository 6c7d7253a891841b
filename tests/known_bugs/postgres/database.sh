#!/bin/bash
# Runs PostgreSQL in the foreground with its default durability: database.sh DATA_FOLDER PORT
#
# The first call creates the database. PostgreSQL refuses to run as root, so root runs it as nobody,
# who must be able to read build/postgresql.
set -euo pipefail
data=$1 port=$2
programs=$(realpath build/postgresql/bin)
mkdir -p "$data"
set -- env
if [ "$(id -u)" = 0 ]; then
  chown nobody "$data"
  # The folder of the runs is private, so the other user reaches the data through a descriptor.
  exec 9<"$data"
  data=/proc/self/fd/9
  cd /
  set -- setpriv --reuid=nobody --regid=nogroup --clear-groups
fi
[ -e "$data/PG_VERSION" ] || "$@" "$programs/initdb" -D "$data" -A trust -U payouts --locale=C
exec "$@" "$programs/postgres" -D "$data" -k "" -h 127.0.0.1 -p "$port" \
  -c jit=off -c shared_buffers=8MB -c max_connections=40
