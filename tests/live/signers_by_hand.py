"""The signers of a deployment, operated with their own commands as docs/cluster/keys.md describes.

Invariant: every process is started here, on loopback, and is killed and reaped by its handle.
Passphrases reach a command through pipes only.
"""
import contextlib
import json
import os
import pathlib
import socket
import subprocess

import run_tool
from ports import free_ports

BIN = pathlib.Path(run_tool.TOOL).resolve().parent
SIGNERS = 3
KINDS = {1: "key file", 2: "passphrase", 3: "token"}


@contextlib.contextmanager
def started(argv, **passphrases):
    """`passphrase=b"..."` becomes `--passphrase-fd N`, `new_passphrase` `--new-passphrase-fd N`."""
    argv, pipes = [str(word) for word in argv], []
    for flag, text in passphrases.items():
        if text is None:
            continue
        reading, writing = os.pipe()
        os.write(writing, text)
        os.close(writing)
        pipes.append(reading)
        argv += [f"--{flag.replace('_', '-')}-fd", str(reading)]
    with subprocess.Popen(argv, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True,
                          stderr=subprocess.PIPE, pass_fds=pipes) as process:
        try:
            for pipe in pipes:
                os.close(pipe)
            yield process
        finally:
            process.kill()


def run(argv, code=0, **passphrases):
    """(stdout, stderr) of a command that must end with `code`."""
    with started(argv, **passphrases) as process:
        out, errors = process.communicate(timeout=240)
    assert process.returncode == code, (argv, process.returncode, errors)
    return out, errors


def seal_of(file):
    """By the format in common/crypto/sealed_share.h."""
    data = file.read_bytes()
    return KINDS[data[8]] if data.startswith(b"QRSHARE") else "none"


def connect_to(address, process):
    """A socket to `address`, or None once `process` has ended without listening there."""
    host, port = address.split(":")
    found = []

    def decided():
        with contextlib.suppress(ConnectionRefusedError):
            found.append(socket.create_connection((host, int(port)), timeout=120))
        return found or process.poll() is not None
    run_tool.wait_for(decided, 60, "it listens or ends")
    return found[0] if found else None


class Config:
    """One configuration file of a signer or a coordinator."""

    def __init__(self, file):
        self.file = file

    def __getitem__(self, key):
        return self.read()[key]

    def read(self):
        return json.loads(self.file.read_text())

    def path(self, key):
        return self.file.parent / self[key]

    def change(self, to=None, **changes):
        """Writes it with these keys changed, or removed by None; `to` names a copy."""
        file = self.file.with_name(to) if to else self.file
        merged = {**self.read(), **changes}
        file.write_text(json.dumps({k: v for k, v in merged.items() if v is not None}))
        return Config(file)

    def argv(self, *words):
        role = self["name"].split("-")[0]
        return [BIN / f"roulette-{role}", *words[:1], "--config", self.file, *words[1:]]

    def run(self, *words, code=0, **passphrases):
        return run(self.argv(*words), code, **passphrases)

    def serves(self, passphrase=None):
        """Whether the signer starts: it listens only with a share that fits its group."""
        with started(self.argv(), passphrase=passphrase) as process:
            connection = connect_to(self["listen"], process)
            if connection:
                connection.close()
            return connection is not None

    def begin_journal(self, passphrase=None):
        """Runs the signer until its journal has a record: `restore` needs one."""
        def recorded():
            done = subprocess.run(self.argv("export"), capture_output=True, timeout=60)
            return b'"kind"' in done.stdout
        with started(self.argv(), passphrase=passphrase) as process:
            connect_to(self["listen"], process).close()
            run_tool.wait_for(recorded, 30, "its first record")


class Group:
    """The configurations of the signers and of one coordinator."""

    def __init__(self, signers, coordinator):
        self.signers, self.coordinator = signers, coordinator

    @classmethod
    def deploy(cls, folder, *flags, passphrase=None):
        run([run_tool.TOOL, "deploy", folder / "out", "--hosts", "127.0.0.1,127.0.0.2",
             "--state-dir", folder / "state", "--signers", SIGNERS, "--threshold", 2, *flags],
            passphrase=passphrase)
        *signers, coordinator = (
            Config(next((folder / "out/hosts").glob(f"*/{name}/config.json")))
            for name in [*(f"signer-{i}" for i in range(SIGNERS)), "coordinator-0"])
        for signer, port in zip(signers, free_ports(SIGNERS)):
            signer.change(listen=f"127.0.0.1:{port}", http="127.0.0.1:0")
        coordinator.change(signers=[{"name": s["name"], "address": s["listen"]} for s in signers])
        return cls(signers, coordinator)

    def renewal(self):
        """The configurations for a ceremony that makes share epoch 2."""
        shared = {"members": "members-2.json", "group": "group-2.json"}
        signers = [s.change("renewal.json", folder=s["folder"] + "-2", share="share-2.sealed",
                            host_key="host-2.key", share_epoch=2, renews="config.json", **shared,
                            share_key="share-2.key" if "share_key" in s.read() else None)
                   for s in self.signers]
        coordinator = self.coordinator.change("renewal.json", renews="group.json", **shared)
        return Group(signers, coordinator)

    def make_members(self, passphrases=(None,) * SIGNERS):
        """Makes the host keys and gives everybody the members file, which it returns."""
        keys = [json.loads(signer.run("make-host-key", passphrase=passphrase)[0])["host_key"]
                for signer, passphrase in zip(self.signers, passphrases)]
        members = {"format": "roulette-members", "version": 1, "threshold": 2, "host_keys": keys}
        if "renews" in self.coordinator.read():
            key = json.loads(self.coordinator.path("renews").read_text())["threshold_key"]
            members["renews"] = {"threshold_key": key, "share_epoch": 2}
        for config in (*self.signers, self.coordinator):
            config.path("members").write_text(json.dumps(members))
        return members

    def agreed_hash(self, passphrases=(None,) * SIGNERS):
        """What the operators compare."""
        hashes = {json.loads(signer.run("members", passphrase=passphrase)[0])["members_hash"]
                  for signer, passphrase in zip(self.signers, passphrases)}
        assert len(hashes) == 1, hashes
        return hashes.pop()

    def ceremony(self, passphrases=(None,) * SIGNERS):
        """Returns the threshold key."""
        agreed = self.agreed_hash(passphrases)
        with contextlib.ExitStack() as stack:
            processes = [
                stack.enter_context(started(s.argv("ceremony", "--members-hash", agreed),
                                            passphrase=passphrase))
                for s, passphrase in zip(self.signers, passphrases)]
            carrier = stack.enter_context(started(self.coordinator.argv("ceremony")))
            processes.append(carrier)
            run_tool.wait_for(lambda: any(p.poll() for p in processes) or
                              all(p.poll() == 0 for p in processes), 60, "the ceremony ends")
            for process in processes:
                assert not process.poll(), process.stderr.read()
            return json.loads(carrier.stdout.read())["threshold_key"]
