"""Reads the table with DuckDB, and uses no code of pyiceberg. As a program, it prints the rows of a query as JSON."""
import json
import os
import sqlite3
import sys
import sysconfig
from contextlib import closing
from pathlib import Path
from urllib.request import urlopen

import duckdb

duck = duckdb.connect(config={"autoinstall_known_extensions": False, "autoload_known_extensions": False})
for extension in "avro", "httpfs", "iceberg":
    [file] = Path(sysconfig.get_path("purelib"), f"duckdb_extension_{extension}").rglob("*.duckdb_extension")
    duck.load_extension(str(file))
duck.sql("set TimeZone = 'UTC'")

CATALOG = os.environ.get("READER_CATALOG")
if CATALOG:
    duck.sql(f"""create secret (type s3, endpoint '{os.environ["READER_S3"]}', region 'us-east-1',
        key_id 'ada', secret 'lovelace', url_style 'path', use_ssl false)""")


def metadata_location(name):
    if CATALOG:
        with urlopen(f"{CATALOG}/v1/namespaces/shop/tables/{name}") as answer:
            return json.load(answer)["metadata-location"]
    with closing(sqlite3.connect("lake/catalog.db")) as catalog:
        return catalog.execute("select metadata_location from iceberg_tables where table_name = ?", [name]).fetchone()[0]


def query(sql, name="orders"):
    """The query calls the table `lake`."""
    return duck.sql(f"with lake as (from iceberg_scan('{metadata_location(name)}')) {sql}").fetchall()


if __name__ == "__main__":
    print(json.dumps(query(sys.argv[1])))
