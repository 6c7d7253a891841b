"""Units of the product, queried and controlled by `systemctl`: for scripts that run under the
systemd of systemd_root.py.
"""
import json
import os
import pathlib
import shutil
import subprocess

FACTS = "ActiveState,SubState,NRestarts,MainPID,ExecMainStatus,Result"
ANSWER_S = 120  # beside a whole test suite


def systemctl(*words):
    return subprocess.run(["systemctl", *words], text=True, capture_output=True, timeout=ANSWER_S,
                          check=False).stdout


def facts(unit):
    return dict(line.split("=", 1) for line in systemctl("show", unit, "-p", FACTS).splitlines())


def runs(now):
    return now["ActiveState"] == "active"


def unit_of(folder):
    role, index = folder.name.rsplit("-", 1)
    return f"roulette-{role}@{index}"


def install(folder, state):
    """Its files where the unit looks for them, for its role's user; `state` is where the files say
    that it writes."""
    own = pathlib.Path("/etc/roulette", folder.name)
    shutil.copytree(folder, own)
    user = f"roulette-{folder.name.rsplit('-', 1)[0]}"
    for file in own.iterdir():
        if file.name in ("config.json", "command"):
            file.write_text(file.read_text().replace(str(state), "/var/lib/roulette"))
        shutil.chown(file, user, user)
    shutil.chown(own, user, user)


def configure(role, text):
    """More of a unit's file, as an administrator adds it."""
    pathlib.Path(f"/etc/systemd/system/roulette-{role}@.service.d/more.conf").write_text(text)


def seen(what):
    """The script's answer; whole or not there."""
    pathlib.Path("/drive/seen.new").write_text(json.dumps(what))
    os.rename("/drive/seen.new", "/drive/seen.json")
