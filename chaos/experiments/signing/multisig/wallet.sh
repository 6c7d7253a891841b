#!/bin/bash
# Member N (1, 2 or 3) of a 2-of-3 multisig: a bitcoind on regtest whose wallet has one of the keys.
#
#   wallet.sh run N PORT FOLDER      run the node in the foreground
#   wallet.sh create N PORT FOLDER   create its wallet
#
# The private keys are published here, so they guard nothing.
set -euo pipefail
action=$1 index=$(($2 - 1)) folder=$4
flags=(-regtest "-datadir=$folder" "-rpcport=$3")
private=(cSWgZTLgCmq8S4gMYpLHAHj3pERQ2xA7ZcE5DWp5Frvn2LyWPsUu
  cNVUyECrWdG5SFCPj3TvdHHFpbhMspKvv9Xq5WWDGFdPGm9TeY3q
  cTPuXa1n6pEA3yunGkop2ArCLNCVXWZD9VKWL3Thuc2TjN1Rq2dz)
keys=(025829df1053941db038072c3800d6bcb4652fc54bdf9c546703bbe7ff4a4506c5
  03d6abcd783aec5d4893e7780b90b91193423db1da8a5a49a219d191ed1c54bcad
  02e482c0a2ce7da835e51fbd7d4bf02a71cd8a0fd8c61ae185a32a4d3ba0ed347e)

if [[ $action == run ]]; then
  mkdir -p "$folder"
  exec bitcoind "${flags[@]}" -listen=0 -connect=0 -rest -par=1 -dbcache=16 -printtoconsole=0
fi

keys[index]=${private[index]}
descriptor="wsh(sortedmulti(2,${keys[0]},${keys[1]},${keys[2]}))"
checksum=$(bitcoin-cli "${flags[@]}" getdescriptorinfo "$descriptor" |
  sed -n 's/.*"checksum": "\(.*\)".*/\1/p')
bitcoin-cli "${flags[@]}" -named createwallet wallet_name=member blank=true load_on_startup=true
bitcoin-cli "${flags[@]}" importdescriptors \
  "[{\"desc\": \"$descriptor#$checksum\", \"timestamp\": \"now\"}]" | grep '"success": true'
touch "$folder/created"
