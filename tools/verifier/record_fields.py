"""Single values of a record: reading them strictly."""
import math
from typing import Any, Dict, NoReturn

Record = Dict[str, Any]  # a JSON object. A wrong shape raises one of MISREAD where it is used.


def no_number(word: str) -> NoReturn:
    raise ValueError("%s is not a valid JSON number" % word)


def finite(word: str) -> float:
    number = float(word)
    return number if math.isfinite(number) else no_number(word)


def integer(record: Record, name: str) -> int:
    value = record[name]
    if type(value) is not int:
        raise ValueError("%s is not an integer" % name)
    return value


def text(record: Record, name: str) -> str:
    value = record[name]
    if not isinstance(value, str):
        raise ValueError("%s is not a string" % name)
    return value


def is_whole(number: object) -> bool:
    return type(number) is int and number >= 0
