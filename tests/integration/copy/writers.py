"""Writes tables as the tools do at their defaults. Each writer lists the kinds whose type its files show."""
import json, re, sys, zipfile
import duckdb, openpyxl, pandas as pd, polars as pl, pyarrow as pa, pyarrow.csv, pyarrow.parquet as pq
from tables import KINDS, table

ALL = set(KINDS)
TIMES = {"date", "late_date", "time", "timestamp", "shift", "micros", "instant"}
DECIMALS = {"decimal", "long_decimal"}
# A cell does not say whether its digits are a text.
CSV = ALL - {"digits", "bytes", "list", "struct"}
JSON = ALL - {"bytes"}
# A sheet has 15 digits, milliseconds, no zones, and no empty text.
SHEET = CSV - {"long", "double", "long_decimal", "micros", "instant", "empty_text"} | {"digits"}


def frame(t):
    """The types that pandas has for columns with gaps."""
    kinds = {pa.int64(): pd.Int64Dtype(), pa.int8(): pd.Int8Dtype(), pa.uint32(): pd.UInt32Dtype(), pa.bool_(): pd.BooleanDtype()}
    return t.to_pandas(types_mapper=kinds.get)


def duck(t, path):
    duckdb.sql("set timezone = 'Asia/Kolkata'")
    duckdb.sql(f"copy t to '{path}'")


def sheet(t, path):
    book = openpyxl.Workbook()
    for row in [t.column_names, *(row.values() for row in t.to_pylist())]:
        book.active.append(list(row))
    # A CSV file has what the sheet shows. Calc would show the hour 8 without its zero.
    for row in book.active if "cells" in path else []:
        for cell in row:
            cell.number_format = cell.number_format.replace("h:", "hh:")
    book.save(path)


def zipped(t, path):
    with zipfile.ZipFile(path, "w", zipfile.ZIP_DEFLATED) as archive:
        for at in range(2):
            with archive.open(f"part/{at}.csv", "w", force_zip64=True) as member:
                half = (len(t) + 1) // 2
                pa.csv.write_csv(t.slice(at * half, half), member)


WRITERS = {
    # pandas writes the empty text like a gap. In JSON it rounds to 10 digits, and writes times as numbers.
    "pandas.csv": (CSV - {"empty_text"}, lambda t, path: frame(t).to_csv(path)),
    "pandas.json": (JSON - TIMES - DECIMALS - {"double", "price", "struct"}, lambda t, path: frame(t).to_json(path, orient="records")),
    "pandas.jsonl": (JSON - TIMES - DECIMALS - {"double", "price", "struct"}, lambda t, path: frame(t).to_json(path, orient="records", lines=True)),
    "pandas.parquet": (ALL, lambda t, path: frame(t).to_parquet(path)),
    # It writes decimals and times of day as texts into a sheet.
    "pandas.xlsx": (SHEET - {"decimal"}, lambda t, path: frame(t).to_excel(path)),
    "pandas_openpyxl.xlsx": (SHEET - {"decimal"}, lambda t, path: frame(t).to_excel(path, engine="openpyxl")),
    "polars.csv": (CSV, lambda t, path: pl.from_arrow(t).write_csv(path)),
    # polars writes decimals as strings into JSON.
    "polars.json": (JSON - DECIMALS, lambda t, path: pl.from_arrow(t).write_json(path)),
    "polars.ndjson": (JSON - DECIMALS, lambda t, path: pl.from_arrow(t).write_ndjson(path)),
    "polars.parquet": (ALL, lambda t, path: pl.from_arrow(t).write_parquet(path)),
    # In Avro, polars writes some decimals with a wrong sign.
    "polars.avro": (ALL - DECIMALS - {"tiny", "unsigned", "time", "instant"}, lambda t, path: pl.from_arrow(t).write_avro(path, name="Row")),
    "polars.xlsx": (SHEET, lambda t, path: pl.from_arrow(t).write_excel(path)),
    "duckdb.csv": (CSV, duck),
    "duckdb.csv.gz": (CSV, duck),
    "duckdb.json": (JSON, duck),
    "duckdb.parquet": (ALL, duck),
    "pyarrow.csv": (CSV, pa.csv.write_csv),
    "pyarrow.tsv": (CSV, lambda t, path: pa.csv.write_csv(t, path, pa.csv.WriteOptions(delimiter="\t"))),
    "pyarrow.parquet": (ALL, pq.write_table),
    "pyarrow.zip": (CSV, zipped),
    "openpyxl.xlsx": (SHEET, sheet),
    # The test has a spreadsheet program save these workbooks.
    "calc.xlsx": (SHEET, sheet),
    # Calc cuts the fraction of a day off, so it shows some timestamps a second too early.
    "calc_cells.xlsx": (SHEET - {"digits", "timestamp"}, sheet),
}


def write(writer, seed, rows):
    kinds, save = WRITERS[writer]
    made, name = table(kinds, seed, rows), f"{writer.replace('.', '_')}_{seed}"
    save(made, f"{seed}_{writer}")
    pq.write_table(made, f"{name}.wanted")
    load = {"name": name, "path": f"{seed}_{writer}", "rows": rows}
    # Cells with such texts become dates and numbers, unless the source names their columns.
    # In a workbook, numbers are only assumed for cells of text, so a late text is refused with this advice.
    named = ("us_date", "digits", *(["late_text"] if writer.endswith("xlsx") else []))
    texts = {column: "text" for column in made.column_names if column.startswith(named)}
    return {**load, "types": texts} if texts and re.search("csv|tsv|zip|xlsx", writer) else load


# Each job has a seed and a number of rows, and each writer gets each job.
print(json.dumps([write(writer, seed + at * (seed > 0), rows) for seed, rows in json.loads(sys.argv[1]) for at, writer in enumerate(WRITERS)]))
