"""Writes one data set with each tool, at its defaults."""
import datetime

import duckdb
import polars
import pyarrow
import pyarrow.parquet

day = datetime.date(2026, 1, 31)
table = pyarrow.table({
    "id": [1, 2, 3],
    "year": [2025, 2026, None],
    "city": ["São/Paulo +=%", None, "007"],
    "day": [day] * 3,
})
columns = ["year", "city", "day"]
pyarrow.parquet.write_to_dataset(table, "orders/pyarrow", partition_cols=columns)
polars.from_arrow(table).write_parquet("orders/polars", partition_by=columns)
frame = table.to_pandas().astype({"year": "Int64"})
frame.to_parquet("orders/pandas", partition_cols=columns)
for form in ["parquet", "csv"]:
    duckdb.from_arrow(table).query(
        "rows",
        f"copy rows to 'orders/{form}' (format {form}, partition_by (year, city, day))",
    )
