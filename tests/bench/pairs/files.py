"""Writes and reads the files of the bench of pairs with other programs than ours."""
import sys


def convert(csv, name):
    import polars
    table = polars.read_csv(csv)
    writers = {"json": table.write_json, "xlsx": table.write_excel, "avro": lambda path: table.write_avro(path, name="big")}
    writers[name.split(".")[-1]](name)


def totals(name, query):
    if name.endswith(".db"):
        import sqlite3
        result = sqlite3.connect(name).execute(f"{query} copied")
    else:
        import duckdb
        result = duckdb.sql(f"{query} '{name}'")
    print(*result.fetchall()[0], sep=",")


{"convert": convert, "totals": totals}[sys.argv[1]](*sys.argv[2:])
