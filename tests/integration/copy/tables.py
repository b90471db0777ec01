"""Makes tables of known types. A seed always gives the same table."""
import datetime as dt, decimal, random
import pyarrow as pa

D = decimal.Decimal
WORDS = ["Zoë", "東京", "😀", 'say "hi"', "a,b", "a;b", "two\nlines", "back\\slash", "it's", "tab\there", "x"]


def moment(r, zone=None):
    return dt.datetime(1950, 1, 1, tzinfo=zone) + dt.timedelta(milliseconds=r.randrange(120 * 365 * 86_400_000))


def micros(r, zone=None):
    return moment(r, zone) + dt.timedelta(microseconds=r.randrange(1000))


# For each kind of column: its type in Arrow, and a value. `late` is true in the last tenth of the rows.
KINDS = {
    "integer": (pa.int64(), lambda r, late: r.randint(-10**9, 10**9)),
    "long": (pa.int64(), lambda r, late: r.choice([2**63 - 1, -2**63 + 1, r.randint(-2**62, 2**62)])),
    "tiny": (pa.int8(), lambda r, late: r.randint(-128, 127)),
    "unsigned": (pa.uint32(), lambda r, late: r.randint(2**31, 2**32 - 1)),
    "price": (pa.float64(), lambda r, late: (10 * r.randint(-10**5, 10**5) + 1) / 100),
    "double": (pa.float64(), lambda r, late: r.uniform(-1, 1) * 10.0 ** r.randint(-12, 12)),
    "whole_double": (pa.float64(), lambda r, late: float(r.randint(0, 99))),
    "float": (pa.float32(), lambda r, late: r.randint(-999, 999) + 0.25),
    "late_fraction": (pa.float64(), lambda r, late: r.randint(0, 99) + (0.5 if late else 0.0)),
    "decimal": (pa.decimal128(12, 2), lambda r, late: D(r.choice([-1, 1]) * (10 * r.randrange(10**10, 10**11) + 1)).scaleb(-2)),
    "long_decimal": (pa.decimal128(28, 8), lambda r, late: D(10 * r.randrange(10**26, 10**27) + 1).scaleb(-8)),
    "boolean": (pa.bool_(), lambda r, late: r.random() < 0.5),
    "date": (pa.date32(), lambda r, late: moment(r).date()),
    "late_date": (pa.date32(), lambda r, late: moment(r).date() if late else None),
    "time": (pa.time64("us"), lambda r, late: moment(r).time().replace(microsecond=0)),
    "timestamp": (pa.timestamp("us"), lambda r, late: moment(r).replace(microsecond=0)),
    "shift": (pa.timestamp("us"), lambda r, late: dt.datetime(2020, 1, 1) + dt.timedelta(hours=3 * r.randrange(9999))),
    "micros": (pa.timestamp("us"), lambda r, late: micros(r)),
    "instant": (pa.timestamp("us", "UTC"), lambda r, late: micros(r, dt.timezone.utc)),
    "text": (pa.string(), lambda r, late: " ".join(r.choices(WORDS, k=r.randint(1, 3)))),
    "code": (pa.string(), lambda r, late: f"{r.randint(0, 99):03}"),
    "phone": (pa.string(), lambda r, late: f"+49 170 {r.randint(0, 999)}"),
    "us_date": (pa.string(), lambda r, late: moment(r).strftime("%m/%d/%Y")),
    "digits": (pa.string(), lambda r, late: str(r.randint(1, 999))),
    "late_text": (pa.string(), lambda r, late: f"{'A' if late else ''}{r.randint(1, 999)}"),
    "empty_text": (pa.string(), lambda r, late: "a" if late else r.choice(["", "a"])),
    "bytes": (pa.binary(), lambda r, late: r.randbytes(r.randint(0, 9))),
    "list": (pa.list_(pa.int64()), lambda r, late: [r.randint(0, 9) for _ in range(r.randint(1, 3))]),
    "struct": (pa.struct([("a", pa.int64()), ("b", pa.string())]), lambda r, late: {"a": r.randint(0, 9), "b": r.choice(WORDS)}),
}


def table(kinds, seed, rows):
    """With the seed 0, the table has each kind once. Each column is named KIND__NUMBER, and `id` counts the rows."""
    r = random.Random(seed)
    chosen = r.choices(sorted(kinds), k=r.randint(3, 12)) if seed else sorted(kinds)
    columns = {"id": pa.array(range(rows))}
    for at, kind in enumerate(chosen):
        kind_type, value = KINDS[kind]
        gaps = r.choice([0, 0.1, 0.9]) if seed else 0.1
        values = [None if n < rows - 1 and r.random() < gaps else value(r, n >= 0.9 * rows - 1) for n in range(rows)]
        columns[f"{kind}__{at}"] = pa.array(values, kind_type)
    return pa.table(columns)
