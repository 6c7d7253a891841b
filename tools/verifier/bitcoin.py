"""Bitcoin addresses, transactions and blocks."""
import functools
import operator
from typing import Callable, List, Tuple

from .hashes import sha256, sha256d, tagged_hash

REGTEST_GENESIS = "0f9188f13cb7b2c71f2a335e3a4fc328bf5beb436012afca590b1a11466e2206"
BECH32 = "qpzry9x8gf2tvdw0s3jn54khce6mua7l"
BECH32_GENERATORS = (0x3B6A57B2, 0x26508E6D, 0x1EA119FA, 0x3D4233DD, 0x2A1462B3)
BECH32_STEPS = [functools.reduce(operator.xor, (one * (top >> i & 1) for i, one in
                                                enumerate(BECH32_GENERATORS))) for top in range(32)]
BASE58 = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz"


def script_of_address(address: str) -> bytes:
    """Regtest's: bcrt1 (BIP 173, BIP 350), or base58 with versions 111 and 196."""
    if address.startswith("bcrt1"):
        return segwit_script(address)
    number = 0
    for character in address:
        number = number * 58 + BASE58.index(character)
    raw = number.to_bytes(25, "big")
    if sha256d(raw[:21])[:4] != raw[21:] or raw[0] not in (111, 196):
        raise ValueError("address " + address)
    if raw[0] == 111:
        return b"\x76\xa9\x14" + raw[1:21] + b"\x88\xac"
    return b"\xa9\x14" + raw[1:21] + b"\x87"


def segwit_script(address: str) -> bytes:
    hrp, data = "bcrt", [BECH32.index(character) for character in address[5:]]
    check = 1
    for value in [ord(c) >> 5 for c in hrp] + [0] + [ord(c) & 31 for c in hrp] + data:
        check = (check & 0x1FFFFFF) << 5 ^ value ^ BECH32_STEPS[check >> 25]
    version, program, bits, value = data[0], bytearray(), 0, 0
    if check != (1 if version == 0 else 0x2BC830A3) or version > 16:
        raise ValueError("address " + address)
    for five in data[1:-6]:
        value, bits = (value << 5 | five) & 0xFFF, bits + 5
        if bits >= 8:
            bits -= 8
            program.append(value >> bits & 0xFF)
    if bits >= 5 or value & ((1 << bits) - 1) or not 2 <= len(program) <= 40 or \
            (version == 0 and len(program) not in (20, 32)):
        raise ValueError("address " + address)
    return bytes([0x50 + version if version else 0, len(program)]) + bytes(program)


class Reader:
    def __init__(self, data: bytes) -> None:
        self.data, self.at = data, 0

    def take(self, size: int) -> bytes:
        start = self.at
        end = self.at = start + size
        if end > len(self.data):
            raise ValueError("the data is truncated")
        return self.data[start:end]

    def number(self, size: int) -> int:
        return int.from_bytes(self.take(size), "little")

    def compact(self) -> int:
        first = self.take(1)[0]
        if first < 253:
            return first
        size = {253: 2, 254: 4, 255: 8}[first]
        value = self.number(size)
        if value < {2: 253, 4: 2**16, 8: 2**32}[size]:
            raise ValueError("a length is not minimally encoded")
        return value

    def counted(self) -> bytes:
        return self.take(self.compact())


def compact(value: int) -> bytes:
    if value < 253:
        return bytes([value])
    for mark, size in ((253, 2), (254, 4), (255, 8)):
        if value < 256**size:
            return bytes([mark]) + value.to_bytes(size, "little")
    raise ValueError("too long")


class Transaction:
    """Inputs are (outpoint text, 36 bytes, script, sequence); outputs (amount, script)."""

    def __init__(self, reader: Reader) -> None:
        start = reader.at
        self.version = reader.take(4)
        count = reader.compact()
        witness = count == 0
        if witness:
            if reader.number(1) != 1:
                raise ValueError("unknown transaction flag")
            count = reader.compact()
        inputs_at = reader.at - len(compact(count))
        self.inputs = [self.read_input(reader) for _ in range(count)]
        self.outputs = [(reader.number(8), reader.counted()) for _ in range(reader.compact())]
        body = reader.data[inputs_at:reader.at]
        self.witness = [[reader.counted() for _ in range(reader.compact())]
                        for _ in range(count)] if witness else [[] for _ in range(count)]
        if witness and not any(self.witness):
            raise ValueError("a witness marker without a witness")
        self.lock_time = reader.take(4)
        self.raw = reader.data[start:reader.at]
        self.hash = sha256d(self.version + body + self.lock_time)
        self.txid = self.hash[::-1].hex()

    @staticmethod
    def read_input(reader: Reader) -> Tuple[str, bytes, bytes, bytes]:
        raw = reader.take(36)
        outpoint = "%s:%d" % (raw[31::-1].hex(), int.from_bytes(raw[32:], "little"))
        return outpoint, raw, reader.counted(), reader.take(4)

    def outputs_hash(self, hash_: Callable[[bytes], bytes]) -> bytes:
        return hash_(b"".join(amount.to_bytes(8, "little") + compact(len(script)) + script
                              for amount, script in self.outputs))

    def taproot_sighashes(self, prevouts: List[Tuple[int, bytes]]) -> List[bytes]:
        """BIP 341, key path, SIGHASH_DEFAULT, no annex; one a input."""
        common = b"\0\0" + self.version + self.lock_time
        common += sha256(b"".join(raw for _, raw, _, _ in self.inputs))
        common += sha256(b"".join(amount.to_bytes(8, "little") for amount, _ in prevouts))
        common += sha256(b"".join(compact(len(script)) + script for _, script in prevouts))
        common += sha256(b"".join(sequence for _, _, _, sequence in self.inputs))
        common += self.outputs_hash(sha256) + b"\0"
        return [tagged_hash("TapSighash", common + i.to_bytes(4, "little"))
                for i in range(len(self.inputs))]

    def segwit_sighashes(self, prevouts: List[Tuple[int, bytes]]) -> List[bytes]:
        """BIP 143, P2WPKH, SIGHASH_ALL."""
        start = self.version + sha256d(b"".join(raw for _, raw, _, _ in self.inputs))
        start += sha256d(b"".join(sequence for _, _, _, sequence in self.inputs))
        end = self.outputs_hash(sha256d) + self.lock_time + b"\x01\0\0\0"
        return [sha256d(start + raw + b"\x19\x76\xa9\x14" + script[2:] + b"\x88\xac" +
                        amount.to_bytes(8, "little") + sequence + end)
                for (_, raw, _, sequence), (amount, script) in zip(self.inputs, prevouts)]


def parse_transaction(text: str) -> Transaction:
    reader = Reader(bytes.fromhex(text))
    transaction = Transaction(reader)
    if reader.at != len(reader.data):
        raise ValueError("extra bytes after the transaction")
    return transaction


def bitcoin_merkle(hashes: List[bytes]) -> bytes:
    while len(hashes) > 1:
        if len(hashes) % 2:
            hashes = hashes + hashes[-1:]
        # Two equal neighbours: another list with the same root (CVE-2012-2459).
        hashes = [sha256d(a + b) for a, b in zip(hashes[::2], hashes[1::2])]
    return hashes[0]


class Block:
    def __init__(self, data: bytes) -> None:
        reader = Reader(data)
        header = reader.take(80)
        self.hash = sha256d(header)[::-1].hex()
        self.prev = header[35:3:-1].hex()
        self.root = header[36:68]
        bits = int.from_bytes(header[72:76], "little")
        target = (bits & 0x7FFFFF) << 8 * max(0, (bits >> 24) - 3)
        self.worked = int(self.hash, 16) <= target
        self.transactions = [Transaction(reader) for _ in range(reader.compact())]
        if reader.at != len(data) or not self.transactions:
            raise ValueError("the block is empty or has extra bytes")

    def defect(self) -> str:
        txids = [tx.hash for tx in self.transactions]
        if len(set(txids)) != len(txids):
            return "holds a transaction twice"
        if bitcoin_merkle(txids) != self.root:
            return "has transactions that its header's Merkle root does not commit to"
        if not self.worked:
            return "has a hash above its target"
        return self.witness_defect()

    def witness_defect(self) -> str:
        """BIP 141: the coinbase commits to the witnesses, which no txid does."""
        if not any(any(tx.witness) for tx in self.transactions):
            return ""
        marked = [script[6:38] for _, script in self.transactions[0].outputs
                  if script[:6] == b"\x6a\x24\xaa\x21\xa9\xed" and len(script) >= 38]
        reserved = self.transactions[0].witness[0]
        root = bitcoin_merkle([bytes(32)] + [sha256d(tx.raw) for tx in self.transactions[1:]])
        if not marked or len(reserved) != 1 or sha256d(root + reserved[0]) != marked[-1]:
            return "has witnesses that its coinbase does not commit to"
        return ""
