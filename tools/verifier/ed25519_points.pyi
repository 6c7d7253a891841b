"""The types of what the typed modules use from ed25519_points.py."""
from typing import Optional, Tuple

ED_P: int
ED_L: int
ED_D: int
ED_BASE: bytes
_Point = Tuple[int, int, int, int]


def ed_decode(text: bytes) -> Optional[_Point]: ...
def ed_encode(point: _Point) -> bytes: ...
def ed_add(p: _Point, q: _Point) -> _Point: ...
