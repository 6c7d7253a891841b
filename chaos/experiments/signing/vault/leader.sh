#!/bin/bash
# Prints the part that is Vault's active node, or nothing during an election.
set -euo pipefail
for n in 1 2 3; do
  # A standby responds with 429, and a sealed node with 503.
  if curl -fs --noproxy '*' -m 0.4 -o /dev/null "http://127.0.0.1:2830$n/v1/sys/health"; then
    echo "vault-$n"
    break
  fi
done
