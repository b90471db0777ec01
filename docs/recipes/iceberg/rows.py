"""Turns a JSON record into a row with exactly the same values, or says which field does not fit.

pyarrow's own conversions are too lenient: they cut 1.5 to 1, take a time without an offset for UTC,
and leave out unknown fields.
"""
import json
import re
import struct
from collections import Counter
from datetime import UTC, date, datetime, time
from decimal import Context, Decimal, Inexact, InvalidOperation
from functools import partial

from pyiceberg import types

NUMBER = re.compile(r"-?(0|[1-9]\d*)(\.\d+)?([eE][+-]?\d+)?", re.ASCII)
DAY = r"\d{4}-\d\d-\d\d"
CLOCK = r"([01]\d|2[0-3]):\d\d:\d\d(\.\d{1,6}0*)?"
OFFSET = r"(Z|[+-]\d\d(:?[0-5]\d)?)"
SHOWN_CHARACTERS = 80


class Misfit(Exception):
    """The table cannot hold this record."""


def row_reader(schema):
    """Returns a function from a payload to a row. It raises Misfit."""
    decoder = json.JSONDecoder(parse_int=Decimal, parse_float=Decimal, object_pairs_hook=unique_fields)
    read_fields = struct_reader(schema, "")

    def read(payload):
        try:
            record = decoder.decode(payload.decode())
        except (ValueError, ArithmeticError, RecursionError) as error:
            raise Misfit(f"The record is not readable as JSON: {error}") from None
        if not isinstance(record, dict):
            raise Misfit(f"The record must be a JSON object, but is {shown(record)}")
        return read_fields(record)

    return read


def unique_fields(pairs):
    fields = dict(pairs)
    if len(fields) < len(pairs):
        [(name, count)] = Counter(name for name, _ in pairs).most_common(1)
        raise Misfit(f"The field {shown(name)} occurs {count} times")
    return fields


def struct_reader(kind, prefix):
    readers = {field.name: field_reader(field, prefix + field.name) for field in kind.fields}

    def read(value):
        for name in expect(dict, value):
            if name not in readers:
                raise Misfit(f"The field {shown(prefix + name)} has no column in the table")
        return {name: read_field(value.get(name)) for name, read_field in readers.items()}

    return read


def field_reader(field, path):
    rule, convert = conversion(field.field_type, path)
    takes_null = not field.required and keeps_null(field.field_type)

    def read(value):
        if value is None and takes_null:
            return None
        try:
            return convert(value)
        except (ValueError, ArithmeticError):
            raise Misfit(f"The field {shown(path)} must be {rule}, but is {shown(value)}") from None

    return read


def keeps_null(kind):
    """pyiceberg 0.12 writes a null list or map of structs as an empty one."""
    match kind:
        case types.ListType(element_type=types.StructType()) | types.MapType(value_type=types.StructType()):
            return False
    return True


def conversion(kind, path):
    """Returns the rule of a type in words, and a function that converts a value or raises ValueError."""
    match kind:
        case types.BooleanType():
            return "true or false", partial(expect, bool)
        case types.StringType():
            return "text (in UTF-8, without U+D7FF)", to_utf8
        case types.IntegerType() | types.LongType():
            return f"a whole number from {kind.min} to {kind.max}", partial(to_integer, kind.min, kind.max)
        case types.DecimalType():
            exact = Context(prec=kind.precision, traps=[Inexact, InvalidOperation])
            step = Decimal(1).scaleb(-kind.scale)
            return f"a number that fits {kind}", lambda value: exact.quantize(to_number(value), step)
        case types.FloatType():
            return "a number whose digits fit a float", partial(to_float, struct.Struct("<f"))
        case types.DoubleType():
            return "a number whose digits fit a double", partial(to_float, struct.Struct("<d"))
        case types.DateType():
            return "a date such as 2026-01-31", time_reader(date, DAY)
        case types.TimeType():
            return "a time of day in whole microseconds, such as 08:00:00", time_reader(time, CLOCK)
        case types.TimestampType():
            rule = "a time in whole microseconds without an offset, such as 2026-01-31T08:00:00"
            return rule, time_reader(datetime, f"{DAY}[T ]{CLOCK}")
        case types.TimestamptzType():
            rule = "a time in whole microseconds with an offset, such as 2026-01-31T08:00:00Z"
            read = time_reader(datetime, f"{DAY}[T ]{CLOCK}{OFFSET}")
            return rule, lambda value: read(value).astimezone(UTC)
        case types.StructType():
            return "an object", struct_reader(kind, f"{path}.")
        case types.ListType():
            read = field_reader(kind.element_field, f"{path}[]")
            return "a list", lambda value: [read(item) for item in expect(list, value)]
        case types.MapType(key_type=types.StringType()):
            read = field_reader(kind.value_field, f"{path}.*")
            return "an object", lambda value: [(to_utf8(key), read(item)) for key, item in expect(dict, value).items()]
    raise TypeError(f"The sink cannot write the column {shown(path)} of type {kind}. Use a column of type string")


def expect(kind, value):
    if not isinstance(value, kind):
        raise ValueError
    return value


def to_utf8(value):
    # pyiceberg 0.12 cannot make a file's upper bound from this unassigned character, and would fail each commit.
    if "\ud7ff" in expect(str, value):
        raise ValueError
    return value.encode()


def to_number(value):
    """Also takes text, in which many senders put decimals and long numbers."""
    if isinstance(value, str) and NUMBER.fullmatch(value):
        return Decimal(value)
    return expect(Decimal, value)


def to_integer(lowest, highest, value):
    number = to_number(value)
    if not lowest <= number <= highest or number != int(number):
        raise ValueError
    return int(number)


def to_float(layout, value):
    """The nearest float must give the number's digits back. So 0.1 fits a double, and 2**53 + 1 does not."""
    number = to_number(value)
    [nearest] = layout.unpack(layout.pack(float(number)))
    if Decimal(repr(nearest)) != number:
        digits = "".join(map(str, number.as_tuple().digits)).rstrip("0")
        if Decimal(f"{nearest:.{len(digits)}g}") != number:
            raise ValueError
    return nearest


def time_reader(kind, pattern):
    """Checks the form first, because fromisoformat cuts nanoseconds off."""
    form = re.compile(pattern, re.ASCII)

    def read(value):
        if not form.fullmatch(expect(str, value)):
            raise ValueError
        return kind.fromisoformat(value)

    return read


def shown(value):
    if value is None:
        return "null or missing"
    if isinstance(value, (list, dict)):
        return "a list" if isinstance(value, list) else "an object"
    text = str(value) if isinstance(value, Decimal) else json.dumps(value, ensure_ascii=False)
    if len(text) > SHOWN_CHARACTERS:
        text = text[:SHOWN_CHARACTERS] + "…"
    return text.encode(errors="backslashreplace").decode()
