#!/bin/bash
# Runs node N (1, 2 or 3) of a Vault cluster with Raft storage in the foreground: node.sh N [VAULT]
#
# Node N has its API at port 2830N and its cluster port at 2831N.
set -euo pipefail
n=$1 folder=runs/vault

mkdir -p "$folder/data-$n"
cat >"$folder/node-$n.hcl" <<END
api_addr      = "http://127.0.0.1:2830$n"
cluster_addr  = "https://127.0.0.1:2831$n"
disable_mlock = true
listener "tcp" {
  address         = "127.0.0.1:2830$n"
  cluster_address = "127.0.0.1:2831$n"
  tls_disable     = true
}
storage "raft" {
  path    = "$folder/data-$n"
  node_id = "vault-$n"
  # HashiCorp's recommendation for production. The default elects five times as slowly.
  performance_multiplier = 1
  retry_join { leader_api_addr = "http://127.0.0.1:28301" }
  retry_join { leader_api_addr = "http://127.0.0.1:28302" }
  retry_join { leader_api_addr = "http://127.0.0.1:28303" }
}
END
exec "${2:-vault}" server -config="$folder/node-$n.hcl"
