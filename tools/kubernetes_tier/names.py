"""The cluster's DNS, in place of CoreDNS: the names of Services and of their pods, over UDP.

Invariant: it answers from the API server, and forwards nothing.
"""
import json
import socket
import socketserver
import ssl
import struct
import time
import urllib.error
import urllib.request
from typing import Any

from .layout import API_ADDRESS, DOMAIN, Cluster

HEADER = struct.Struct(">HHHHHH")
RESPONSE, NO_SUCH_NAME, FAILURE = 0x8580, 3, 2
TYPE_A = b"\0\1"
A_RECORD = b"\xc0\x0c" + struct.pack(">HHIH", 1, 1, 5, 4)  # of the question's name, for 5 s


class Api:
    def __init__(self, cluster: Cluster) -> None:
        self.tls = ssl.create_default_context(cafile=cluster.folder / "ca.crt")
        config = json.loads(cluster.kubeconfig("admin").read_text())
        self.token = config["users"][0]["user"]["token"]
        self.kept: dict[tuple[str, str, str], tuple[float, dict[str, Any]]] = {}

    def get(self, namespace: str, kind: str, name: str) -> dict[str, Any]:
        """Empty if there is no such object. A Service keeps its address, so it is read rarely."""
        until, found = self.kept.get((namespace, kind, name), (0.0, {}))
        if time.monotonic() >= until:
            found = self.read(namespace, kind, name)
            keep_s = 30 if found and kind == "services" else 0.5
            self.kept[namespace, kind, name] = time.monotonic() + keep_s, found
        return found

    def read(self, namespace: str, kind: str, name: str) -> dict[str, Any]:
        request = urllib.request.Request(
            f"https://{API_ADDRESS}:6443/api/v1/namespaces/{namespace}/{kind}/{name}",
            headers={"Authorization": f"Bearer {self.token}"})
        try:
            with urllib.request.urlopen(request, context=self.tls, timeout=2) as response:
                return dict(json.load(response))
        except urllib.error.HTTPError as error:
            if error.code != 404:
                raise
            return {}

    def addresses(self, name: str) -> list[str]:
        """Of SERVICE.NAMESPACE.svc.DOMAIN, or of POD.SERVICE.NAMESPACE.svc.DOMAIN."""
        labels = name.removesuffix(f".svc.{DOMAIN}").split(".")
        if not name.endswith(f".svc.{DOMAIN}") or len(labels) not in (2, 3):
            return []
        *pod, service, namespace = labels
        own = self.get(namespace, "services", service).get("spec", {}).get("clusterIP")
        if own != "None" and not pod:
            return [own] if own else []
        return [one["ip"] for subset in self.get(namespace, "endpoints", service).get("subsets", [])
                for one in subset.get("addresses", []) if pod in ([], [one.get("hostname")])]


def answer(api: Api, query: bytes) -> bytes:
    labels, at = [], HEADER.size
    while length := query[at]:
        labels.append(query[at + 1:at + 1 + length].decode("ascii").lower())
        at += 1 + length
    try:
        found = api.addresses(".".join(labels))
        code = 0 if found else NO_SUCH_NAME
    except OSError:
        found, code = [], FAILURE
    if query[at + 1:at + 3] != TYPE_A:
        found = []
    return (HEADER.pack(HEADER.unpack_from(query)[0], RESPONSE | code, 1, len(found), 0, 0)
            + query[HEADER.size:at + 5] + b"".join(A_RECORD + socket.inet_aton(a) for a in found))


def serve(cluster: Cluster) -> None:
    api = Api(cluster)

    class Handler(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            query, server = self.request
            server.sendto(answer(api, query), self.client_address)

    socketserver.ThreadingUDPServer((API_ADDRESS, 53), Handler).serve_forever()
