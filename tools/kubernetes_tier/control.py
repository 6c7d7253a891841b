"""The first process of the cluster's namespaces: the network, the control plane and the command.

Invariant: its mounts, links and routes are private, and no route leaves them. When it exits, the
kernel kills every process of the cluster.
"""
import json
import os
import pathlib
import shlex
import socket
import subprocess
import sys
import time

from . import cgroups, credentials, images, packages
from .layout import (API_ADDRESS, CONTEXT, NODES, SELF, SERVICE_RANGE, Cluster, Missing, call,
                     flags, node_address, pod_range)

ETCD, ETCD_PEER = "http://127.0.0.1:23790", "http://127.0.0.1:23800"  # leaves 2379 to the tests
PROGRAMS = ("kubectl", "kubelet", "kube-apiserver", "kube-controller-manager", "kube-scheduler",
            "kube-proxy")


def prepare_files(cluster: Cluster) -> None:
    call("mount", "-t", "tmpfs", "-o", "mode=700,size=4g", "cluster", cluster.folder)
    call("mount", "-t", "overlay", "-o", f"ro,lowerdir={packages.DEBIAN}/usr:/usr", "usr", "/usr")
    programs, shared = cluster.folder / "bin", cluster.folder / "shared"
    for folder in (programs, shared, cluster.logs):
        folder.mkdir()
    for name in PROGRAMS:
        (programs / name).symlink_to(packages.CONDA / "bin" / name)
    for name in ("load-image", "on-node"):
        words = shlex.join([*SELF, f"--{name}", str(cluster.folder)])
        (programs / name).write_text(f'#!/bin/sh\nexec {words} "$@"\n')
        (programs / name).chmod(0o755)
    for name, text in (("hosts", "127.0.0.1 localhost control"),
                       ("resolv.conf", "nameserver 127.0.0.1")):
        (cluster.folder / name).write_text(text + "\n")
        call("mount", "--bind", cluster.folder / name, f"/etc/{name}")
    for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
        del os.environ[name]
    os.environ.update(PATH=f"{programs}:{os.environ['PATH']}:/usr/sbin",
                      KUBECONFIG=str(cluster.kubeconfig("admin")),
                      KUBECACHEDIR=str(cluster.folder / "cache"),
                      ROULETTE_TEST_CONTEXT=CONTEXT, ROULETTE_TEST_SHARED=str(shared))


def prepare_network() -> None:
    socket.sethostname("control")
    call("ip", "link", "set", "lo", "up")
    # Without an address of its own, a bridge changes it when a port is added.
    call("ip", "link", "add", "nodes", "up", "address", "02:52:00:00:00:01", "type", "bridge")
    call("ip", "address", "add", f"{API_ADDRESS}/24", "dev", "nodes")
    call("ip", "route", "add", SERVICE_RANGE, "via", node_address(NODES[0]))
    filtering = pathlib.Path("/proc/sys/net/bridge/bridge-nf-call-iptables")  # of this namespace
    if filtering.exists():
        filtering.write_text("0")


def start_api_server(cluster: Cluster) -> None:
    at = cluster.folder
    cluster.start("etcd", "etcd", *flags(
        data_dir=at / "etcd", listen_client_urls=ETCD, advertise_client_urls=ETCD,
        listen_peer_urls=ETCD_PEER, initial_advertise_peer_urls=ETCD_PEER,
        initial_cluster=f"default={ETCD_PEER}"))
    cluster.start("api-server", "kube-apiserver", *flags(
        advertise_address=API_ADDRESS, bind_address=API_ADDRESS, etcd_servers=ETCD,
        authorization_mode="Node,RBAC", enable_admission_plugins="NodeRestriction",
        client_ca_file=at / "ca.crt", token_auth_file=at / "tokens.csv",
        tls_cert_file=at / "api.crt", tls_private_key_file=at / "api.key",
        kubelet_certificate_authority=at / "ca.crt", kubelet_client_certificate=at / "api.crt",
        kubelet_client_key=at / "api.key", kubelet_preferred_address_types="InternalIP",
        service_account_issuer=f"https://{API_ADDRESS}:6443",
        service_account_key_file=at / "accounts.key",
        service_account_signing_key_file=at / "accounts.key",
        service_cluster_ip_range=SERVICE_RANGE))


def start_controllers(cluster: Cluster) -> None:
    both = flags(kubeconfig=cluster.kubeconfig("admin"), leader_elect="false", secure_port=0)
    cluster.start("scheduler", "kube-scheduler", *both)
    cluster.start("controllers", "kube-controller-manager", *both, *flags(
        root_ca_file=cluster.folder / "ca.crt", flex_volume_plugin_dir=cluster.folder / "plugins",
        service_account_private_key_file=cluster.folder / "accounts.key"))


def start_node(cluster: Cluster, number: int) -> None:
    home = cluster.node(number)
    home.mkdir()
    groups = [group / home.name for group in cgroups.of_cluster(cluster.folder)]
    for group in groups:
        cgroups.create(group)

    def join_groups() -> None:  # before unshare, whose cgroup namespace then starts at them
        for own in groups:
            (own / "cgroup.procs").write_text("0")
    with open(cluster.logs / home.name, "wb") as log:
        subprocess.Popen(["unshare", "--pid", "--kill-child", "--cgroup", "--mount", "--net",
                          "--uts", "--ipc", *SELF, "--node", str(cluster.folder), str(number)],
                         stdin=subprocess.DEVNULL, stdout=log, stderr=log, preexec_fn=join_groups,
                         start_new_session=True)
    cluster.wait(home.name, (home / "pid").exists)
    call("ip", "link", "add", home.name, "up", "master", "nodes", "type", "veth",
         "peer", "name", "eth0", "netns", (home / "pid").read_text())
    call("ip", "route", "add", pod_range(number), "via", node_address(number))


def nodes_take_pods() -> bool:
    nodes = json.loads(call("kubectl", "get", "nodes", "--output=json"))["items"]
    call("kubectl", "get", "serviceaccount/default", "configmap/kube-root-ca.crt")
    return len(nodes) == len(NODES) and all(
        not node["spec"].get("taints") and any(
            (c["type"], c["status"]) == ("Ready", "True") for c in node["status"]["conditions"])
        for node in nodes)


def serve(cluster: Cluster, command: list[str]) -> int:
    if os.getpid() != 1:
        raise Missing("--control is a stage of `tools/kubernetes run`")
    began = time.monotonic()
    prepare_files(cluster)
    prepare_network()
    credentials.create(cluster)
    start_api_server(cluster)
    for number in NODES:
        start_node(cluster, number)
    cluster.wait("containerd", lambda: all(cluster.runtime_socket(n).exists() for n in NODES))
    images.load_basic(cluster)
    cluster.wait("the API server", lambda: call("kubectl", "get", "--raw=/readyz"))
    cluster.api_ready.touch()
    start_controllers(cluster)
    cluster.start("names", *SELF, "--names", cluster.folder)
    cluster.wait("the nodes", nodes_take_pods)
    print(f"kubernetes: {len(NODES)} nodes are ready after {time.monotonic() - began:.0f} s; "
          f"their logs are in {cluster.logs}", file=sys.stderr)
    try:
        child = subprocess.Popen(command)
    except OSError as error:
        raise Missing(f"{command[0]}: {error.strerror}") from error
    while (ended := os.wait())[0] != child.pid:  # orphans are reaped here too
        pass
    status = os.waitstatus_to_exitcode(ended[1])
    return status if status >= 0 else 128 - status
