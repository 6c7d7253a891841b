"""How the tool writes numbers in JSON, and a decoder that refuses any others."""
import json
import re

from .record_fields import finite, no_number

DECODER = json.JSONDecoder(parse_constant=no_number, parse_float=finite)
FRACTION = re.compile(rb"(?m)(?<= )-?(\d+(?:\.\d*[1-9])?)(?:e[-+]\d\d+)?(?=,?$)")


def with_shortest_fractions(written: bytes) -> bytes:
    """Indented JSON of the tool, with its fractions as Python writes them.

    The tool writes at most 17 digits that read back as the same number, but not always the fewest.
    """
    def shortest(found: "re.Match[bytes]") -> bytes:
        is_integer = found[0].lstrip(b"-").isdigit()
        if is_integer or len(found[1].replace(b".", b"").lstrip(b"0")) > 17:
            return found[0]
        return repr(float(found[0])).encode()
    return FRACTION.sub(shortest, written)
