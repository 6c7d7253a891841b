"""What an operator does to the group of member.py.

  ceremony.py deal NUMBER FOLDER    give this member its share of the test key, in epoch 1
  ceremony.py refresh PORT...       give the members with these ports new shares, and retire the old
  ceremony.py check PORT...         exit with 0 if their newest epoch is the same

A refresh may be interrupted anywhere and run again: no epoch is retired before all have the next.
"""
import pathlib
import secrets
import sys

from member import CURVE, TEST_SECRET, Failure, call, write_shares

FIRST_SLOPE = TEST_SECRET // 3


def deal(number: str, folder: str) -> None:
    pathlib.Path(folder).mkdir(parents=True, exist_ok=True)
    write_shares(pathlib.Path(folder), {1: (TEST_SECRET + FIRST_SLOPE * int(number)) % CURVE.order})


def epochs_at(ports: tuple[str, ...]) -> list[set[int]]:
    return [set(call(int(port), "/status", {})["epochs"]) for port in ports]


def refresh(*ports: str) -> None:
    epochs = epochs_at(ports)
    common = set.intersection(*epochs)
    if not common:
        sys.exit(f"the members have no epoch in common: {epochs}")
    request = {"session": secrets.token_hex(8), "members": list(range(1, len(ports) + 1)),
               "base": max(common), "epoch": max(set.union(*epochs)) + 1}
    for path in ("/deal", "/store", "/retire"):
        for port in ports:
            call(int(port), path, request, None)


def check(*ports: str) -> None:
    epochs = epochs_at(ports)
    if len({max(one, default=0) for one in epochs}) != 1:
        sys.exit(f"the members have different epochs: {epochs}")


if __name__ == "__main__":
    try:
        if sys.argv[1] == "deal":
            deal(*sys.argv[2:])
        else:
            {"refresh": refresh, "check": check}[sys.argv[1]](*sys.argv[2:])
    except Failure as failure:
        sys.exit(str(failure))
