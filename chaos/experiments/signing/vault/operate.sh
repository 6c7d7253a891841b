#!/bin/bash
# What an operator does to node N: operate.sh N initialise|unseal|provision|rotate|rotate-storage
#
# A step that comes too early fails, and the run repeats it. For tests only: the unseal key and the
# tokens are kept in plain files.
set -euo pipefail
folder=runs/vault
export VAULT_ADDR=http://127.0.0.1:2830$1

# api PATH [CURL_FLAG...]. The `vault` command takes much longer to start than curl.
api() { curl -fsS --noproxy '*' --max-time 20 "$VAULT_ADDR/v1/$1" "${@:2}"; }
credential() { sed -n "s/^$1: //p" "$folder/credentials"; }
# A standby forwards or redirects the request.
post_as_root() {
  api "$1" --location-trusted -X POST \
    -H @<(echo "X-Vault-Token: $(credential 'Initial Root Token')")
}

case $2 in
  initialise)
    api sys/seal-status >/dev/null
    vault operator init -key-shares=1 -key-threshold=1 >"$folder/credentials.new"
    mv "$folder/credentials.new" "$folder/credentials"
    ;;
  unseal) # a new node accepts the key only after it has reached the leader
    key=$(credential 'Unseal Key 1')
    api sys/unseal --data "{\"key\": \"$key\"}" | grep '"sealed":false' >/dev/null
    ;;
  provision)
    VAULT_TOKEN=$(credential 'Initial Root Token')
    export VAULT_TOKEN
    # A node that has joined does not vote until autopilot promotes it.
    [ "$(vault operator raft list-peers | grep -c ' true$')" = 3 ]
    vault secrets list | grep '^transit/' || vault secrets enable transit
    vault write transit/keys/test type=ecdsa-p256
    vault policy write sign - <<<'path "transit/sign/test" { capabilities = ["update"] }
      path "transit/keys/test" { capabilities = ["read"] }'
    vault token create -policy=sign -orphan -field=token >"$folder/token.new"
    mv "$folder/token.new" "$folder/token"
    ;;
  rotate) # several versions, so that a follower writes one of them while the command runs
    for _ in 1 2 3 4 5; do post_as_root transit/keys/test/rotate >/dev/null; done
    ;;
  rotate-storage) post_as_root sys/rotate >/dev/null ;;
  *) exit 64 ;;
esac
