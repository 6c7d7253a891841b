"""The product, installed from its package where no checkout is: it runs, and removed it leaves
nothing but the user's runs.

`Package.test_installed` packs the build that is tested. By hand, `Package.test_clone` packs a clone
of the committed tree that it builds first: some minutes without a compiler cache.
`Package.test_set_up` is `test_installed` without the experiment.
"""
import os
import pathlib
import shutil
import subprocess
import unittest

import clean_root
import run_tool
from run_tool import ROOT, fresh_runs

STEPS = pathlib.Path(__file__).with_name("package_steps.py")
USER = 4711  # nobody's
LIMIT_S = 1500

# The machine of a developer who uses the package: it is installed, and `roulette setup` was run.
USED_MACHINE = clean_root.MAKE_ROOT + r"""
mkdir -p root/var/lib/roulette/deps
echo '{}' >root/var/lib/roulette/deps/manifest.json
umount -R root
MACHINE=$TOP/up:$TOP/clean:/ TOP=$TOP/again
"""
# As root what `roulette setup` leaves and checks, then all the rest as a user who has no account.
INSTALLED = USED_MACHINE + clean_root.MAKE_ROOT + r"""
mkdir -p root/home/user root/var/lib/roulette
mount --bind "$HOME_FOLDER" root/home/user
cp -r "$DEPS" root/var/lib/roulette/deps
cp "$STEPS" root/home/user/steps.py
mount -t proc proc root/proc
mount --rbind /dev root/dev
mount -t tmpfs tmpfs root/tmp
chmod 1777 root/tmp
chroot root /usr/bin/roulette setup
chown -R "$USER_ID:$USER_ID" root/home/user
chroot --userspec="$USER_ID:$USER_ID" --groups= root /usr/bin/env -i HOME=/home/user \
  PATH=/usr/bin:/bin LANG=C.UTF-8 sh -c "cd && exec python3 -B steps.py /usr $STEPS_FLAGS"

chroot root dpkg --no-triggers --force-unsafe-io --purge quorum-roulette
umount root/home/user
# Whatever changed and is no folder; dpkg keeps its own books, and lists of what it did.
find up ! -type d ! -path 'up/var/lib/dpkg/*' ! -path 'up/var/log/*' >"$LEFT"
find up -name '*roulette*' >>"$LEFT"
"""


class Package(unittest.TestCase):
    def test_packed(self):
        package = clean_root.pack(run_tool.RUNS / "packed")
        print(f"{package.name}: {package.stat().st_size / 1e6:.1f} MB")
        depends = subprocess.run(["dpkg-deb", "-f", package, "Depends"], text=True, check=True,
                                 capture_output=True).stdout
        self.assertIn("libssl3", depends)
        self.assertNotIn("secp256k1", depends)  # Debian 12 has none that would do

    def test_set_up(self):
        self.install("--no-run")

    def test_installed(self):
        self.install()

    def install(self, *flags):
        runs, package = fresh_runs("package"), clean_root.packed()
        if clean_root.can_make_root():
            self.in_clean_root(runs, package, *flags)
        else:
            self.in_a_folder(runs, package, *flags)
            self.skipTest("it ran from a folder; installing and removing the package need root")

    def test_clone(self):
        """By hand: from a local URL and nothing else, but for what was downloaded already."""
        runs = fresh_runs("package-clone")
        clone = runs / "clone"
        subprocess.run(["git", "clone", "--quiet", f"file://{ROOT}", clone], check=True)
        for downloaded in (".deps", "chaos/evidence/web/node_modules"):
            shutil.copytree(ROOT / downloaded, clone / downloaded, symlinks=True)
        done = subprocess.run([clone / "tools/package"], text=True, stdout=subprocess.PIPE,
                              check=True)
        self.in_clean_root(runs, pathlib.Path(done.stdout.splitlines()[-1]))

    def in_clean_root(self, runs, package, *flags):
        home, left = runs / "home", runs / "left"
        home.mkdir()
        environment = dict(os.environ, TOP=str(runs / "top"), PACKAGE=str(package),
                           HIDDEN=str(ROOT), HOME_FOLDER=str(home), DEPS=str(ROOT / ".deps"),
                           STEPS=str(STEPS), STEPS_FLAGS=" ".join(flags), USER_ID=str(USER),
                           LEFT=str(left))
        done = subprocess.run(["unshare", "--mount", "--propagation", "private", "--pid", "--fork",
                               "--kill-child", "sh", "-c", INSTALLED], env=environment, text=True,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, timeout=LIMIT_S, cwd="/")
        print(done.stdout)
        self.assertEqual(done.returncode, 0)
        self.assertEqual(left.read_text(), "")
        verdicts = list(home.glob("runs/*/verdict.json"))
        self.assertEqual(len(verdicts), 0 if "--no-run" in flags else 1)

    def in_a_folder(self, runs, package, *flags):
        """Where this process may mount nothing: the same below a prefix of its own, from which the
        product takes all it needs; that the checkout is still there is not shown."""
        folder, home = runs / "unpacked", runs / "home"
        subprocess.run(["dpkg-deb", "-x", package, folder], check=True, timeout=60)
        data = home / "data/quorum-roulette"
        data.mkdir(parents=True)
        shutil.copytree(ROOT / ".deps", data / "deps", symlinks=True)
        environment = {"HOME": str(home), "XDG_DATA_HOME": str(data.parent), "LANG": "C.UTF-8",
                       "PATH": f"{folder}/usr/bin:{os.environ['PATH']}"}
        done = subprocess.run(["python3", "-B", STEPS, folder / "usr", *flags], env=environment,
                              cwd=home, text=True, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, timeout=LIMIT_S)
        print(done.stdout)
        self.assertEqual(done.returncode, 0)


if __name__ == "__main__":
    run_tool.main()
