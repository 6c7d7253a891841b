#!/bin/bash
# Runs node N (1, 2 or 3) of a Vault cluster with Raft storage in the foreground: node.sh N
#
# The node is unsealed after every start, and node 1 sets the cluster up once. Node N has its API at
# port 2830N and its cluster port at 2831N, which its peers reach through the tap at 2832N.
# For tests only: the unseal key is kept in a plain file, and the signing key is public.
set -euo pipefail
n=$1 folder=runs/vault
export VAULT_ADDR=http://127.0.0.1:2830$n
# The P-256 key of RFC 6979, A.2.5, in PKCS #8.
test_key=MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQgya+p2EW6dRZrXCFX
test_key+=Z7HWk05Qw9s26JsSe4piKxIPZyGhRANCAARg/tS6JVqdMclh63TGNW1owEm4kjth
test_key+=+mzmaWIuYPKftnkD/hAIuLyZpBrp6VYovGTy8bIMLX6fUXejwpTURiKZ

# api PATH [CURL_FLAG...]. The `vault` command takes much longer to start than curl.
api() { curl -fs --noproxy '*' --max-time 20 "$VAULT_ADDR/v1/$1" "${@:2}"; }
wait_for() { until "$@" >/dev/null; do sleep 0.2; done; }
credential() { sed -n "s/^$1: //p" "$folder/credentials"; }
has_three_voters() { [ "$(vault operator raft list-peers | grep -c ' true$')" = 3 ]; }

initialise() {
  vault operator init -key-shares=1 -key-threshold=1 >"$folder/credentials.new"
  mv "$folder/credentials.new" "$folder/credentials"
}

# A new node accepts the key only after it has reached the leader.
unseal() {
  api sys/unseal --data "{\"key\": \"$(credential 'Unseal Key 1')\"}" | grep '"sealed":false'
}

provision() {
  VAULT_TOKEN=$(credential 'Initial Root Token')
  export VAULT_TOKEN
  wait_for api sys/health
  vault secrets enable transit
  vault transit import transit/keys/test "$test_key" type=ecdsa-p256
  vault policy write sign - <<<'path "transit/sign/test" { capabilities = ["update"] }'
  vault token create -id=test-token -policy=sign -orphan >/dev/null
  # A node that has joined does not vote until autopilot promotes it.
  wait_for has_three_voters
  touch "$folder/provisioned"
}

operate() {
  wait_for api sys/seal-status
  if [ "$n" = 1 ] && [ ! -e "$folder/credentials" ]; then
    initialise
    wait_for unseal
    provision
  else
    wait_for test -e "$folder/credentials"
    wait_for unseal
  fi
}

mkdir -p "$folder/data-$n"
cat >"$folder/node-$n.hcl" <<END
api_addr      = "$VAULT_ADDR"
cluster_addr  = "https://127.0.0.1:2832$n"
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
operate &
exec vault server -config="$folder/node-$n.hcl"
