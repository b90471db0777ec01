"""Prints what DuckDB finds in files: the rows, and the count, minimum, maximum and sum of each numeric column."""
import json, sys
import duckdb, pyarrow.parquet as pq


def figures(path):
    # pyarrow takes the schema of a folder from its first file, so it fails if the files differ.
    table = duckdb.read_csv(path) if "." in path else duckdb.from_arrow(pq.read_table(path))
    columns = {
        name: [float(each) for each in table.aggregate(", ".join(f'{f}("{name}")' for f in ("count", "min", "max", "sum"))).fetchall()[0]]
        for name, kind in zip(table.columns, table.types)
        if kind.id in ("integer", "bigint", "double", "decimal")
    }
    return {"rows": len(table), "columns": columns}


print(json.dumps([figures(path) for path in json.loads(sys.argv[1])]))
