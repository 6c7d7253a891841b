"""A gateway in front of toy signers on loopback: signer_gateway.py PORT STATUS MEMBER_PORT...

It asks the members in the order given, and passes on the first response. If none responds, it
answers with STATUS itself, as Envoy and HAProxy do with 503.
"""
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "chaos/experiments/signing"))
from json_server import Failure, Json, serve  # noqa: E402
from toy_signer import call  # noqa: E402


def main() -> None:
    port, own_status, *members = map(int, sys.argv[1:])

    def forward(request: Json) -> Json:
        for member in members:
            status, response = call(("127.0.0.1", member), "/sign", request)
            if status == 200:
                return response
            if response:
                raise Failure(status, response["error"])
        raise Failure(own_status, "no upstream")
    serve(port, {"/sign": forward, "/health": lambda _: {}})


if __name__ == "__main__":
    main()
