"""The product's Debian package, and this machine with it installed and without the checkout: its
own files below a tmpfs, in namespaces that end with the process that made them.

Invariant: no file of this machine changes. Deliberately no download: what other packages the
product's needs, this machine has, or dpkg refuses.
"""
import os
import pathlib
import shutil
import subprocess

import run_tool

NO_NAMESPACES = 77

# The beginning of a shell script that runs in a mount namespace of its own: $TOP/root becomes the
# machine, $TOP/up holds what changed in it, $PACKAGE (may be empty) is installed, the folders
# $HIDDEN are empty. An installation that the machine has is removed first, in a layer below `up`.
# $MACHINE, if set, names the layers that stand for the machine.
MAKE_ROOT = r"""set -eu
mkdir -p "$TOP"
mount -t tmpfs -o size=3g tmpfs "$TOP" || exit 77
cd "$TOP"
mkdir clean up work root
mount -t overlay overlay -o "lowerdir=${MACHINE:-/},upperdir=clean,workdir=work" root || exit 77
if [ -e root/var/lib/dpkg/info/quorum-roulette.list ]; then
  chroot root dpkg --no-triggers --force-unsafe-io --purge quorum-roulette
fi
rm -rf root/var/lib/roulette root/etc/roulette root/etc/systemd/system/roulette-*
umount root
mount -t overlay overlay -o "lowerdir=clean:${MACHINE:-/},upperdir=up,workdir=work" root
IFS=:
for folder in $HIDDEN; do
  [ ! -d "root$folder" ] || mount -t tmpfs tmpfs "root$folder"
done
unset IFS
if [ -n "$PACKAGE" ]; then
  cp "$PACKAGE" root/package.deb
  # The index of manual pages would take longer than all the rest.
  chroot root dpkg --no-triggers --force-unsafe-io -i /package.deb
  rm root/package.deb
fi
"""


def pack(folder, build=None):
    """The Debian package of a build, by default the one under test, in `folder`."""
    build = build or pathlib.Path(run_tool.TOOL).resolve().parents[1]
    shutil.rmtree(folder, ignore_errors=True)
    done = subprocess.run(["cpack", "--config", build / "CPackConfig.cmake", "-B", folder],
                          text=True, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, timeout=600, cwd=build)
    assert done.returncode == 0, done.stdout
    shutil.rmtree(folder / "_CPack_Packages")
    package, = folder.glob("*.deb")
    return package


def packed():
    """That package, made by the test that others need, or now when a test runs alone."""
    found = list((run_tool.FIXTURE / "packed").glob("*.deb"))
    if found and found[0].stat().st_mtime > os.stat(run_tool.TOOL).st_mtime:
        return found[0]
    return pack(run_tool.RUNS / "packed")


def can_make_root():
    """Whether this process may have mounts of its own."""
    if os.geteuid() != 0 or not shutil.which("unshare"):
        return False
    probe = ["unshare", "--mount", "--propagation", "private", "sh", "-c",
             "d=$(mktemp -d) && mount -t tmpfs none $d && mkdir $d/u $d/w $d/r && "
             "mount -t overlay o -o lowerdir=/,upperdir=$d/u,workdir=$d/w $d/r; r=$?; "
             "umount $d/r $d; rmdir $d; exit $r"]
    return subprocess.run(probe, capture_output=True, timeout=60, check=False).returncode == 0
