"""Keccak-256, as Ethereum uses it. hashlib has only SHA3-256, whose padding differs."""
from typing import List

KECCAK_RATE = 136  # bytes


def keccak_rotate(lane: int, by: int) -> int:
    return (lane << by | lane >> (64 - by)) & 0xFFFFFFFFFFFFFFFF


def keccak_permute(lanes: List[int]) -> List[int]:
    """FIPS 202, section 3.2. The lane (x, y) is at x + 5 y."""
    register = 1  # yields the bits of the round constants
    for _ in range(24):
        parity = [lanes[x] ^ lanes[x + 5] ^ lanes[x + 10] ^ lanes[x + 15] ^ lanes[x + 20]
                  for x in range(5)]
        effect = [parity[x - 1] ^ keccak_rotate(parity[(x + 1) % 5], 1) for x in range(5)]
        lanes = [lane ^ effect[i % 5] for i, lane in enumerate(lanes)]  # theta
        x, y, moving = 1, 0, lanes[1]
        for t in range(24):  # rho and pi
            x, y = y, (2 * x + 3 * y) % 5
            moving, lanes[x + 5 * y] = \
                lanes[x + 5 * y], keccak_rotate(moving, (t + 1) * (t + 2) // 2 % 64)
        lanes = [lanes[row + x] ^ ~lanes[row + (x + 1) % 5] & lanes[row + (x + 2) % 5]
                 for row in range(0, 25, 5) for x in range(5)]  # chi
        for j in range(7):  # iota
            lanes[0] ^= (register & 1) << (2 ** j - 1)
            register = register << 1 ^ (register >> 7) * 0x171
    return lanes


def keccak256(data: bytes) -> bytes:
    padded = bytearray(data + b"\x01" + bytes(-(len(data) + 1) % KECCAK_RATE))
    padded[-1] |= 0x80
    lanes = [0] * 25
    for at in range(0, len(padded), KECCAK_RATE):
        for i in range(KECCAK_RATE // 8):
            lanes[i] ^= int.from_bytes(padded[at + 8 * i:at + 8 * i + 8], "little")
        lanes = keccak_permute(lanes)
    return b"".join(lane.to_bytes(8, "little") for lane in lanes[:4])
