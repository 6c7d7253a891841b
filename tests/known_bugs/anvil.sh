#!/usr/bin/env bash
# anvil.sh [FLAG...]: anvil from tests/npm, which mines only on request. The package's own launcher
# would keep a Node.js process in front of it.
set -euo pipefail
programs=("$(dirname "$0")"/../npm/node_modules/@foundry-rs/anvil-linux-*/bin/anvil)
exec "${programs[0]}" --host=127.0.0.1 --no-mining --quiet --balance=1000000000 "$@"
