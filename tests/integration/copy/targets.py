"""Compares the types and the values in each target with the table that was written, and prints the differences."""
import datetime as dt, json, re, sqlite3, sys
from decimal import Decimal
import duckdb, pyarrow.parquet as pq

INTEGER = ("bigint", "INTEGER", "int64")
FRACTION = ("numeric", "REAL", "double")
TEXT = ("text", "TEXT", "string")
LOCAL = ("timestamp without time zone", "TEXT", "timestamp[us]")
DATE = ("date", "TEXT", "date32[day]")
# For each kind: its type in PostgreSQL, SQLite and Parquet, if the file has no schema.
INFERRED = {
    **dict.fromkeys(["id", "integer", "long", "tiny", "unsigned"], INTEGER),
    **dict.fromkeys(["price", "double", "float", "late_fraction", "decimal"], FRACTION),
    **dict.fromkeys(["text", "code", "phone", "us_date", "digits", "late_text", "empty_text"], TEXT),
    "whole_double": FRACTION,
    "long_decimal": ("numeric", "TEXT", "decimal128(38, 8)"),
    "boolean": ("boolean", "BOOLEAN", "bool"),
    "date": DATE,
    "late_date": DATE,
    "time": ("time without time zone", "TEXT", "time64[us]"),
    "timestamp": LOCAL,
    "shift": LOCAL,
    "micros": LOCAL,
    "instant": ("timestamp with time zone", "TEXT", "timestamp[us, tz=UTC]"),
    "list": ("jsonb", "TEXT", "list<element: int64>"),
    "struct": ("jsonb", "TEXT", "struct<a: int64, b: string>"),
}
DOUBLE = ("double precision", "REAL", "double")
ANNOUNCED = {
    **INFERRED,
    **dict.fromkeys(["price", "double", "whole_double", "late_fraction"], DOUBLE),
    "tiny": ("smallint", "INTEGER", "int8"),
    "unsigned": ("bigint", "INTEGER", "uint32"),
    "float": ("real", "REAL", "float"),
    "decimal": ("numeric(12,2)", "REAL", "decimal128(12, 2)"),
    "long_decimal": ("numeric(28,8)", "TEXT", "decimal128(28, 8)"),
    "list": ("bigint[]", "TEXT", "list<element: int64>"),
    "bytes": ("bytea", "BLOB", "binary"),
}


def types_of(kind, name):
    if kind == "time" and name.startswith("polars_parquet"):
        return (*ANNOUNCED[kind][:2], "time64[ns]")
    if re.search("parquet|avro", name):
        return ANNOUNCED[kind]
    # Cells with whole seconds get the coarsest unit of Parquet.
    if kind in ("time", "timestamp", "shift") and re.search("csv|tsv|zip|cells", name):
        return (*INFERRED[kind][:2], "time32[ms]" if kind == "time" else "timestamp[ms]")
    # These files have the double 5.0 as 5.
    if kind == "whole_double" and re.search("xlsx|pyarrow", name):
        return INTEGER
    return INFERRED[kind]


def like(wanted, found):
    """Reads a value that a target has as text, or as a number in place of a boolean or a decimal."""
    if found is None or wanted is None or isinstance(wanted, str):
        return found
    if isinstance(wanted, bool):
        return {"true": True, "false": False}.get(found, found)
    if isinstance(wanted, float):
        return float(found)
    if isinstance(wanted, (int, Decimal)):
        return Decimal(str(found))
    if not isinstance(found, str):
        return found
    if isinstance(wanted, (dt.date, dt.time)):
        return type(wanted).fromisoformat(found)
    if isinstance(wanted, list):
        return json.loads(found.replace("{", "[").replace("}", "]"))
    return bytes.fromhex(found[2:]) if isinstance(wanted, bytes) else json.loads(found)


def postgres(name):
    return json.load(open(f"{name}.postgres"))


def sqlite(name):
    database = sqlite3.connect(f"{name}.db")
    return {
        column: (kind, [value for value, in database.execute(f'select "{column}" from t order by id')])
        for _, column, kind, *_ in database.execute("pragma table_info(t)").fetchall()
    }


def parquet(name):
    table = pq.read_table(name).sort_by("id")
    other = duckdb.sql(f"from '{name}/*.parquet' order by id").to_arrow_table()
    values = table.to_pydict()
    assert other.equals(table) or other.to_pydict() == values, "DuckDB reads other rows than pyarrow"
    return {field.name: (str(field.type), values[field.name]) for field in table.schema}


def differences(name, at, wanted, columns):
    # pandas writes its index as a column without a name.
    if set(columns) - {"column_1"} != set(wanted):
        yield f"has the columns {list(columns)}"
    for column in [each for each in wanted if each in columns]:
        (kind, found), values = columns[column], wanted[column]
        if kind != types_of(column.split("__")[0], name)[at]:
            yield f"{column} has the type {kind}"
        elif len(found) != len(values):
            yield f"{column} has {len(found)} of {len(values)} rows"
        else:
            yield from [f"{column} has {b!r} for {a!r}" for a, b in zip(values, found) if like(a, b) != a][:1]


def compared(name):
    faults, wanted = [], pq.read_table(f"{name}.wanted").to_pydict()
    for at, target in enumerate([postgres, sqlite, parquet]):
        try:
            faults += [f"{target.__name__}: {each}" for each in differences(name, at, wanted, target(name))]
        except Exception as error:
            faults.append(f"{target.__name__}: {error!r}")
    return faults


print(json.dumps({name: compared(name) for name in json.loads(sys.argv[1])}))
