"""Container images made of folders. The test cluster reaches no registry."""
import hashlib
import json
import pathlib
import shutil
import tempfile

from .layout import NODES, Cluster, call

SANDBOX, BUSYBOX = "localhost/pause:1", "localhost/busybox:1"


def load(cluster: Cluster, name: str, files: str | pathlib.Path,
         entrypoint: list[str] | None = None, stop_signal: str = "") -> None:
    """Imports an archive of one layer, in the format of `docker save`, on every node."""
    with tempfile.TemporaryDirectory(dir=cluster.folder) as temporary:
        work = pathlib.Path(temporary)
        call("tar", "--create", "--file", work / "files.tar", "--directory", files, ".")
        digest = hashlib.sha256((work / "files.tar").read_bytes()).hexdigest()
        (work / "config.json").write_text(json.dumps({
            "os": "linux", "architecture": call("dpkg", "--print-architecture").strip(),
            "rootfs": {"type": "layers", "diff_ids": [f"sha256:{digest}"]},
            "config": {"Entrypoint": entrypoint, "StopSignal": stop_signal,
                       "Env": ["PATH=/usr/sbin:/usr/bin:/sbin:/bin"]}}))
        (work / "manifest.json").write_text(json.dumps(
            [{"RepoTags": [name], "Config": "config.json", "Layers": ["files.tar"]}]))
        call("tar", "--create", "--file", work / "image.tar", "--directory", work,
             "manifest.json", "config.json", "files.tar")
        for number in NODES:
            call("ctr", "--address", cluster.runtime_socket(number), "--namespace", "k8s.io",
                 "images", "import", work / "image.tar")


def load_basic(cluster: Cluster) -> None:
    sandbox, busybox = cluster.folder / "sandbox-image", cluster.folder / "busybox-image"
    for folder in (sandbox, busybox / "bin", busybox / "tmp"):
        folder.mkdir(parents=True)
    shutil.copy("/usr/bin/catatonit", sandbox / "pause")
    load(cluster, SANDBOX, sandbox, ["/pause", "-P"])
    (busybox / "tmp").chmod(0o1777)
    shutil.copy("/usr/bin/busybox", busybox / "bin")
    for applet in set(call("/usr/bin/busybox", "--list").split()) - {"busybox"}:
        (busybox / "bin" / applet).symlink_to("busybox")
    load(cluster, BUSYBOX, busybox)
