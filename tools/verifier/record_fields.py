"""Single values of a record: reading them strictly, and encoding them."""
import math


def no_number(word):
    raise ValueError("%s is not a valid JSON number" % word)


def finite(word):
    number = float(word)
    return number if math.isfinite(number) else no_number(word)


GETS = {"poll", "resolve"}


def integer(record, name):
    value = record[name]
    if type(value) is not int:
        raise ValueError("%s is not an integer" % name)
    return value


def text(record, name):
    value = record[name]
    if not isinstance(value, str):
        raise ValueError("%s is not a string" % name)
    return value


def canonical(*parts):
    """Byte strings as the project's canonical encoding has them: each behind its length."""
    return b"".join(len(part).to_bytes(4, "big") + part for part in parts)


def is_whole(number):
    return type(number) is int and number >= 0
