"""Prints up to 20 rows of the table."""
from table import TABLE, open_catalog, record_schema

table = open_catalog().load_table(TABLE)
names = tuple(field.name for field in record_schema(table).fields)
for row in table.scan(selected_fields=names, limit=20).to_arrow().to_pylist():
    print(*row.values(), sep=" | ")
