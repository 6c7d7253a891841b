"""The checksum table of Bech32 (BIP 173)."""
import functools
import operator

BECH32_GENERATORS = (0x3B6A57B2, 0x26508E6D, 0x1EA119FA, 0x3D4233DD, 0x2A1462B3)
BECH32_STEPS = [functools.reduce(operator.xor, (one * (top >> i & 1) for i, one in
                                                enumerate(BECH32_GENERATORS))) for top in range(32)]
