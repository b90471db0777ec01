"""Prints the columns of a Parquet file as DuckDB sees them, and each of its rows in their order."""
import sys
import duckdb

table = duckdb.read_parquet(sys.argv[1])
print(list(zip(table.columns, table.types)))
for row in table.project("columns(*)::varchar").fetchall():
    print(row)
