"""The first process of a node: containerd, the kubelet and kube-proxy, in namespaces of their own.

Invariant: the machine's root file system is read-only here, and so is every kernel setting that is
not part of the node's network namespace.
"""
import json
import os
import pathlib
import resource
import socket

from . import cgroups, images
from .layout import (ALL_PODS, API_ADDRESS, DOMAIN, NODES, PODS_SERVICES_AND_NODES, SERVICE_RANGE,
                     Cluster, Missing, call, flags, node_address, pod_range)

# A kubelet insists on these values of the whole kernel. It gets plain files that contain them.
KUBELET_SYSCTLS = {"kernel/keys/root_maxbytes": 25_000_000, "kernel/keys/root_maxkeys": 1_000_000,
                   "kernel/panic": 10, "kernel/panic_on_oops": 1, "vm/overcommit_memory": 1,
                   "vm/panic_on_oom": 0}
LONGEST_CRASH_BACK_OFF = {1: "1s", 2: "1s", 3: "300s"}  # the last is the default


def mount_files(home: pathlib.Path) -> None:
    call("mount", "-t", "proc", "proc", "/proc")
    for writable in ("/run", "/var/lib", "/var/log"):
        own = home / os.path.basename(writable)
        own.mkdir()
        call("mount", "--bind", own, writable)
    call("mount", "-t", "sysfs", "-o", "ro", "sysfs", "/sys")
    call("mount", "-t", "tmpfs", "cgroups", cgroups.MOUNTS)
    for controllers, place, _ in cgroups.hierarchies():
        place.mkdir()
        options = f"none,{controllers}" if controllers.startswith("name=") else controllers
        kind = ["cgroup", "-o", options] if controllers else ["cgroup2"]
        call("mount", "-t", *kind, "cgroup", place)


def shield_machine(home: pathlib.Path) -> None:
    for place in ("/proc/sys", "/proc/sys/net"):
        call("mount", "--bind", place, place)
    call("mount", "-o", "remount,bind,ro", "/proc/sys")
    for name, value in KUBELET_SYSCTLS.items():
        copy = home / os.path.basename(name)
        copy.write_text(f"{value}\n")
        call("mount", "--bind", copy, f"/proc/sys/{name}")
    call("mount", "--bind", "/dev/null", "/dev/kmsg")
    call("mount", "-o", "remount,bind,ro", "/")
    call("mount", "--make-rshared", "/")  # for the kubelet; the mounts are private copies


def join_network(number: int) -> None:
    for link in ("lo", "eth0"):
        call("ip", "link", "set", link, "up")
    call("ip", "address", "add", f"{node_address(number)}/24", "dev", "eth0")
    call("ip", "route", "add", SERVICE_RANGE, "dev", "eth0")
    for other in set(NODES) - {number}:
        call("ip", "route", "add", pod_range(other), "via", node_address(other))
    pathlib.Path("/proc/sys/net/ipv4/ip_forward").write_text("1")


def start_runtime(cluster: Cluster, number: int) -> None:
    networks, config = cluster.node(number) / "cni", cluster.node(number) / "containerd.toml"
    networks.mkdir()
    addresses = {"type": "host-local", "subnet": pod_range(number),
                 "routes": [{"dst": PODS_SERVICES_AND_NODES}]}
    (networks / "pods.conflist").write_text(json.dumps({
        "name": "pods", "cniVersion": "1.0.0",
        "plugins": [{"type": "bridge", "bridge": "pods", "ipam": addresses, "isGateway": True,
                     "hairpinMode": True}]}))
    unused = [f"io.containerd.{name}"
              for name in ("snapshotter.v1.aufs", "snapshotter.v1.zfs", "internal.v1.opt")]
    cri = {"sandbox_image": images.SANDBOX, "disable_apparmor": True,
           "restrict_oom_score_adj": True, "cni.bin_dir": "/usr/lib/cni",
           "cni.conf_dir": str(networks)}
    config.write_text("\n".join([
        "version = 2", f"disabled_plugins = {json.dumps(unused)}",
        '[plugins."io.containerd.grpc.v1.cri"]',
        *(f"{key} = {json.dumps(value)}" for key, value in cri.items()), ""]))
    cluster.start(f"containerd-{number}", "containerd", "--config", config,
                  TMPDIR="/run", XDG_RUNTIME_DIR="/run")


def start_kubelet(cluster: Cluster, number: int) -> None:
    home, address = cluster.node(number), node_address(number)
    (home / "kubelet.json").write_text(json.dumps({
        "kind": "KubeletConfiguration", "apiVersion": "kubelet.config.k8s.io/v1beta1",
        "address": address, "tlsCertFile": f"{home}.crt", "tlsPrivateKeyFile": f"{home}.key",
        "authentication": {"x509": {"clientCAFile": str(cluster.folder / "ca.crt")}},
        "containerRuntimeEndpoint": "unix:///run/containerd/containerd.sock",
        "volumePluginDir": "/var/lib/kubelet/volume-plugins",
        "clusterDNS": [API_ADDRESS], "clusterDomain": DOMAIN,
        # It takes the machine as it is.
        "protectKernelDefaults": True, "failCgroupV1": False, "failSwapOn": False,
        "cgroupDriver": "cgroupfs", "oomScoreAdj": 0, "makeIPTablesUtilChains": False,
        "maxOpenFiles": resource.getrlimit(resource.RLIMIT_NOFILE)[1],
        # It evicts no pod and deletes no image, however full the machine is.
        "evictionHard": {"memory.available": "1Mi"}, "localStorageCapacityIsolation": False,
        "imageGCHighThresholdPercent": 100,
        "featureGates": {"KubeletCrashLoopBackOffMax": True},
        "crashLoopBackOff": {"maxContainerRestartPeriod": LONGEST_CRASH_BACK_OFF[number]}}))
    cluster.start(f"kubelet-{number}", "kubelet", *flags(
        config=home / "kubelet.json", kubeconfig=cluster.kubeconfig(home.name), node_ip=address))
    # The zeros keep it from changing the kernel's connection tracking.
    cluster.start(f"proxy-{number}", "kube-proxy", *flags(
        kubeconfig=cluster.kubeconfig("proxy"), proxy_mode="nftables", bind_address=address,
        cluster_cidr=ALL_PODS, healthz_bind_address="127.0.0.1:10256", oom_score_adj=0,
        conntrack_max_per_core=0, conntrack_tcp_timeout_close_wait=0,
        conntrack_tcp_timeout_established=0))


def serve(cluster: Cluster, number: int) -> None:
    if os.getpid() != 1:
        raise Missing("--node is a stage of `tools/kubernetes run`")
    home = cluster.node(number)
    try:
        (home / "pid.new").write_text(os.readlink("/proc/self"))  # as the control plane sees it
        socket.sethostname(home.name)
        mount_files(home)
        shield_machine(home)
        (home / "pid.new").rename(home / "pid")
        cluster.wait("the node's link", lambda: call("ip", "link", "show", "eth0"))
        join_network(number)
        start_runtime(cluster, number)
        cluster.wait("the API server", cluster.api_ready.exists)
        start_kubelet(cluster, number)
    except (Missing, OSError) as error:
        print(error, flush=True)
        cluster.failed.touch()
        raise
    daemons = {daemon.pid: name for name, daemon in cluster.daemons.items()}
    while True:
        if name := daemons.pop(os.wait()[0], None):  # orphans are reaped here too
            print(f"{name} has ended", flush=True)
            cluster.failed.touch()


def enter(cluster: Cluster, number: int, command: list[str]) -> None:
    pid = (cluster.node(number) / "pid").read_text()
    os.execvp("nsenter", ["nsenter", "--target", pid, "--pid", "--cgroup", "--mount", "--net",
                          "--uts", "--ipc", "--", *command])
