# What a user does with the archive on a machine that has nothing else: no Python, curl or Node.js.
#
#   bash archive_steps.sh ARCHIVE     in an empty home folder; tools/check-archive runs it
set -euo pipefail
trap 'echo "archive_steps.sh: line $LINENO failed" >&2' ERR

folder="$HOME/my tools:1"
mkdir "$folder" links empty
tar -C "$folder" --strip-components=1 -xf "$1"
ln -s "$folder/bin/roulette" links/roulette
PATH=$HOME/links:$PATH
python=$folder/lib/roulette/python/bin/python3
licences=$folder/share/doc/quorum-roulette/licences
[ -z "$(command -v python3)" ]
ls "$licences"/{libc6,unstable/bitcoin-knots,unstable/etcd-server} "$licences/../docs/README.md" \
  "$licences/../docs/schemas/experiment.schema.json" \
  "$folder"/share/roulette/{controls.json,live-page/index.html,report/render.mjs}

# Neither the user's library path nor the archive's reaches the other side.
LD_LIBRARY_PATH=$(echo /usr/lib/*-linux-gnu) roulette doctor --runs runs
[ "$(env -i "$python" -c 'import os; print(*os.environ.keys() - {"LC_CTYPE"})')" = "" ]
"$python" -c 'import pwd, socket, ssl; socket.gethostbyname("localhost"); pwd.getpwuid(0)'

(cd empty && roulette demo)
[ "$(ls empty)" = runs ] && [ "$(ls empty/runs/*/report.txt | wc -l)" = 2 ] || false
[ -z "$(ls /var/tmp)" ]
[ -z "$(find /proc/[0-9]*/exe -lname "$folder/*" 2>/dev/null)" ]

# The daemons and etcd. A slow machine may not reach the floor of payments, which is exit code 2.
roulette run "$folder/share/roulette/experiments/journal-lost.yaml" || [ $? = 2 ]
roulette key new
roulette key show >key.pem
roulette bundle runs/*-journal-lost-* --out bundle.tar
roulette verify bundle.tar --trust key.pem
"$python" "$folder/share/roulette/verify_bundle.py" bundle.tar --trust key.pem
