"""Version 2 of member.py, with the same arguments. It sends commitments as compressed points.

Version 1 cannot read those, so it must use them only if the request asks for them.
"""
import sys
from typing import Any

from member import CURVE, Json, Member, write_shares


class SecondMember(Member):
    def commit_request(self) -> Json:
        return {"compressed": True}

    def encode_point(self, point: tuple[int, int], request: Json) -> Any:
        if not request.get("compressed") and self.flaw != "versions-incompatible":
            return super().encode_point(point, request)
        return f"{2 + point[1] % 2:02x}{point[0]:064x}"

    def decode_point(self, value: Any) -> tuple[int, int]:
        if not isinstance(value, str) and self.flaw != "versions-incompatible":
            return super().decode_point(value)
        if not isinstance(value, str):
            return super().decode_point(None)
        x = int(value[2:], 16)
        y = pow(x**3 + 7, (CURVE.p + 1) // 4, CURVE.p)  # SEC 1 section 2.3.4
        return x, y if y % 2 == int(value[:2], 16) % 2 else CURVE.p - y


if __name__ == "__main__":
    started = SecondMember(*sys.argv[1:])
    write_shares(started.folder, dict(sorted(started.shares.items())))  # its order on disk
    started.run()
