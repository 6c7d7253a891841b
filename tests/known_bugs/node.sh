#!/usr/bin/env bash
# node.sh FOLDER [FLAG...]: `roulette node` for the benchmark. Its REST interface is the readiness
# probe, and the other settings save CPU time.
set -euo pipefail
mkdir -p "$1"
printf '%s\n' rest=1 keypool=20 par=1 dbcache=16 >"$1/bitcoin.conf"
exec "$ROULETTE" node "$@"
