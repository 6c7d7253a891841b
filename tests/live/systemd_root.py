"""A systemd of a test's own, with the product's package installed, or with the tool of this
checkout: a script runs under it as a unit and leaves what it saw.

Invariant: no process and no file of this machine is touched; everything lies on a tmpfs, in
namespaces that end with `unshare`. The answer counts when it is written: what the kernel takes to
end the processes behind it is waited for, and is no part of the test.
"""
import json
import os
import shutil
import signal
import subprocess
import time

import clean_root
from run_tool import ROOT, TOOL

LIMIT_S = 600
END_S = 60

# $INSIDE is /drive there: the script, the tests' modules, and what the script writes.
BOOT = clean_root.MAKE_ROOT + r"""
if [ -n "$DEBIAN" ]; then
  mount --rbind /dev root/dev
  export DEBIAN_FRONTEND=noninteractive
  install() { chroot root apt-get -qq install -y --no-install-recommends $DEBIAN; }
  # What this machine knows of the archive may be old, or nothing.
  install || { chroot root apt-get -qq update; install; }
fi
mkdir -p root/drive root/var/lib/roulette/deps root/etc/roulette groups
mount --bind "$INSIDE" root/drive
mount --bind "$DEPS" root/var/lib/roulette/deps
rm -rf root/etc/systemd/system/*.wants
if [ -n "$PACKAGE" ]; then
  chroot root systemd-sysusers roulette.conf
fi
for role in signer ledger coordinator etcd bitcoind; do
  mkdir "root/etc/systemd/system/roulette-$role@.service.d"
  printf '[Unit]\nDefaultDependencies=no\n' \
    >"root/etc/systemd/system/roulette-$role@.service.d/test.conf"
done
printf '[Unit]\nDefaultDependencies=no\nAllowIsolate=yes\nWants=drive.service\n' \
  >root/etc/systemd/system/drive.target
cat >root/etc/systemd/system/drive.service <<END
[Unit]
DefaultDependencies=no
[Service]
Type=oneshot
TimeoutStartSec=infinity
Environment=ROULETTE=$TOOL HOME=/root PYTHONDONTWRITEBYTECODE=1
ExecStart=/usr/bin/python3 /drive/tests/live/$SCRIPT
ExecStopPost=/bin/touch /drive/ended
StandardOutput=file:/drive/said
StandardError=inherit
END
cat >inside.sh <<'END'
set -e
mount -t proc proc proc
mount -t tmpfs -o mode=755 tmpfs dev
mkdir dev/pts dev/shm
for device in null zero full random urandom tty; do
  touch dev/$device
  mount --bind /dev/$device dev/$device
done
mount -t devpts -o newinstance,ptmxmode=0666 devpts dev/pts
ln -s pts/ptmx dev/ptmx
ln -s /proc/self/fd dev/fd
mount -t tmpfs -o mode=1777 tmpfs dev/shm
mount -t sysfs -o ro sysfs sys
mount -t cgroup2 none sys/fs/cgroup
mount -t tmpfs tmpfs run
mount -t tmpfs -o mode=1777 tmpfs tmp
if [ -z "$PACKAGE" ]; then  # now, for it may lie in /tmp
  mkdir -p ".$CHECKOUT"
  mount --bind -o ro "$CHECKOUT" ".$CHECKOUT"
fi
export container=test
mkdir before
pivot_root . before  # in a chroot no unit gets users of its own
cd /
umount -l /before
exec /lib/systemd/systemd --system --unit=drive.target --log-target=null --show-status=no
END
mount -t cgroup2 none groups || exit 77
mkdir "groups/$GROUP" || exit 77
echo 0 >"groups/$GROUP/cgroup.procs"
cd root
exec unshare --cgroup --mount --pid --fork --kill-child --uts --ipc --net bash ../inside.sh
"""
# The group outlives its processes, by a moment.
REMOVE_GROUP = r"""d=$(mktemp -d) && mount -t cgroup2 none "$d" && cd "$d" || exit 0
for i in $(seq 50); do
  find "$GROUP" -depth -type d -exec rmdir {} \; 2>/dev/null
  [ -d "$GROUP" ] || break; sleep 0.2; done
cd /; umount "$d"; rmdir "$d"
"""


def run_script(test, runs, package, script, debian=""):
    """What the script wrote to /drive/seen.json, as data. Without a package (None) the tool is this
    checkout's. `debian`: names of Debian's packages that the script needs, installed there."""
    if not clean_root.can_make_root():
        test.skipTest("it needs root, to start systemd in namespaces of its own")
    if not os.path.exists("/lib/systemd/systemd"):
        debian += " systemd"
    inside = runs / "inside"
    for folder in ("tests/live", "chaos/experiments/payout", "docs/examples"):
        shutil.copytree(ROOT / folder, inside / folder, dirs_exist_ok=True,
                        ignore=shutil.ignore_patterns("__pycache__"))
    (inside / ".deps").symlink_to("/var/lib/roulette/deps")
    environment = dict(os.environ, TOP=str(runs / "top"), PACKAGE=str(package or ""),
                       HIDDEN=str(ROOT) if package else "", CHECKOUT=str(ROOT),
                       TOOL="/usr/bin/roulette" if package else os.path.realpath(TOOL),
                       INSIDE=str(inside), DEPS=str(ROOT / ".deps"), SCRIPT=script, DEBIAN=debian,
                       GROUP=f"roulette-units-{os.getpid()}")
    spaces = ["unshare", "--mount", "--propagation", "private"]
    with open(runs / "boot.log", "w") as log:
        boot = subprocess.Popen([*spaces, "--pid", "--fork", "--kill-child", "bash", "-c", BOOT],
                                stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=environment)
    try:
        deadline = time.monotonic() + LIMIT_S
        while boot.poll() is None and not (inside / "ended").exists() and \
                time.monotonic() < deadline:
            time.sleep(0.1)
    finally:
        ended = boot.poll()
        boot.send_signal(signal.SIGKILL)
        try:
            boot.wait(END_S)
            subprocess.run([*spaces, "sh", "-c", REMOVE_GROUP], env=environment, timeout=END_S,
                           check=False)
        except subprocess.TimeoutExpired:
            print(f"its processes are still ending after {END_S} s")
    booted = (runs / "boot.log").read_text()
    if ended == clean_root.NO_NAMESPACES:
        test.skipTest(f"no machine for this test can be made here: {booted[-300:]}")
    said = (inside / "said").read_text() if (inside / "said").exists() else ""
    test.assertTrue((inside / "seen.json").exists(), f"{ended}\n{booted}\n{said}")
    print(said)
    return json.loads((inside / "seen.json").read_text())
