"""Writes and checks Parquet files in the working folder. The first argument names the function."""
import glob, json, sys
from datetime import date, datetime, timezone
from decimal import Decimal
import duckdb, pyarrow as pa, pyarrow.parquet as pq

db = duckdb.connect(config={"autoinstall_known_extensions": False})
db.sql("set TimeZone = 'UTC'")
schema = pa.schema({
    "id": pa.int64(), "money": pa.decimal128(38, 10), "price": pa.decimal128(9, 2),
    "at": pa.timestamp("us", "UTC"), "day": pa.date32(), "raw": pa.binary(), "note": pa.string(),
    "ok": pa.bool_(), "ratio": pa.float64(), "grid": pa.list_(pa.list_(pa.int32())),
    "items": pa.list_(pa.struct({"sku": pa.string(), "tags": pa.map_(pa.string(), pa.int64())})),
})
rows = [
    [2**63 - 1, Decimal("-1234567890123456789012345678.0123456789"), Decimal("-0.05"),
     datetime(2026, 1, 1, 0, 0, 0, 123456, timezone.utc), date(2024, 2, 29), b"\0\xff", 'é 語 😀 "\\\0\n',
     True, 0.1 + 0.2, [[1, None], [], None, [-2**31]],
     [{"sku": "a", "tags": [("x", 1), ("y", None)]}, None, {"sku": None, "tags": []}]],
    [-2**63, Decimal("1e-10"), Decimal("1234567.89"), datetime(1969, 12, 31, 23, 59, 59, 999999, timezone.utc),
     date(1, 1, 1), b"", "é", False, -1e300, [], [{"sku": "", "tags": None}]],
    [None] * 11,
]


def table(times):
    return pa.Table.from_pylist([dict(zip(schema.names, row)) for row in rows] * times, schema)


def write():
    data = table(100)
    small = {"row_group_size": 130, "data_page_size": 100, "write_batch_size": 7}
    for codec in ["none", "snappy", "gzip", "zstd", "brotli", "lz4"]:
        pq.write_table(data, f"{codec}.parquet", compression=codec, write_page_checksum=True, **small)
    pq.write_table(data, "v2.parquet", data_page_version="2.0", store_decimal_as_integer=True, **small)
    pq.write_table(data, "plain.parquet", use_dictionary=False, compression="none", use_compliant_nested_type=False)
    pq.write_table(data, "delta.parquet", use_dictionary=False, compression="none", data_page_version="2.0", column_encoding={
        "id": "DELTA_BINARY_PACKED", "at": "DELTA_BINARY_PACKED", "day": "DELTA_BINARY_PACKED", "ok": "RLE",
        "note": "DELTA_BYTE_ARRAY", "money": "DELTA_BYTE_ARRAY", "raw": "DELTA_LENGTH_BYTE_ARRAY",
        "ratio": "BYTE_STREAM_SPLIT"})
    for version in ["v1", "v2"]:
        db.sql(f"copy data to 'duckdb_{version}.parquet' (parquet_version {version})")
    for codec in ["lz4_raw", "brotli"]:
        db.sql(f"copy data to 'duckdb_{codec}.parquet' (compression {codec})")
    db.sql("""copy (select 18446744073709551615::ubigint as a, 4294967295::uinteger as b, 0.1::float as c,
        '00112233-4455-6677-8899-aabbccddeeff'::uuid as d, '{"n":1}'::json as e, map {1: 'x'} as f,
        '2026-01-31 08:00:00.123456789'::timestamp_ns as g) to 'types.other' (format parquet)""")
    flat = data.select(schema.names[:9])
    flat = pa.concat_tables([flat.take([1, 2] * 1_200), flat.slice(0, 3), flat.take([1, 2] * 600)])
    texts = pa.array([b"\xff" if n == 2_200 else b"a" for n in range(len(flat))]).view(pa.string())
    flat = flat.append_column("text", texts)
    pq.write_table(flat, "pyarrow.flat", row_group_size=900, data_page_size=100, use_deprecated_int96_timestamps=True)
    db.sql("""copy (select n::utinyint as a, -n::smallint as b, n::float / 7 as c, md5(n::text)::uuid as d,
        case when i = 3000 then '[1,' || chr(10) || '2]' else ' {"a": "\\n"}' end::json as e, n::text::enum('0', '1', '2') as f,
        time '08:00' + interval (n) second as g, '2026-01-31 08:00:00.123456789'::timestamp_ns as h, null as k,
        case when i = 3001 then date 'infinity' else date '2026-01-31' end as l, n::decimal(18, 3) as m
        from (select i, i % 3 as n from range(5000) t(i))) to 'duckdb.flat' (format parquet, parquet_version v2)""")
    pq.write_table(data.select(["at"]).slice(0, 2), "int96.other", use_deprecated_int96_timestamps=True)
    pq.write_table(pa.table({"a": pa.array([b"a", b"\xff", b"c"]).view(pa.string())}), "text.other")


def check(times):
    wanted = table(int(times))
    for name in glob.glob("ours_*.parquet"):
        found = pq.read_table(name, page_checksum_verification=True)
        assert found.schema.equals(schema), found.schema
        assert found.equals(wanted), name
        assert db.sql(f"from '{name}'").to_arrow_table().cast(schema).equals(wanted), name
        assert db.sql(f"select count(*) from '{name}' where id < 0").fetchall()[0][0] == int(times)
        print(name)


def groups(name):
    """Prints the rows of each row group, and the statistics of its first column."""
    meta = pq.read_metadata(name)
    found = [meta.row_group(n) for n in range(meta.num_row_groups)]
    print(json.dumps([[g.num_rows, s.min, s.max, s.null_count] for g in found for s in [g.column(0).statistics]]))


def arrow(folder):
    print(json.dumps(pq.read_table(folder).to_pylist(), default=str, separators=(",", ":")))


def readers(*paths):
    """Prints what each reader finds at its defaults: the types of DuckDB, and the rows of all three."""
    import os, pandas

    def plain(value):
        if hasattr(value, "tolist") and not isinstance(value, str):
            value = value.tolist()
        if isinstance(value, dict):
            return {name: plain(each) for name, each in value.items()}
        if isinstance(value, list):
            is_map = value and isinstance(value[0], tuple)
            return plain(dict(value)) if is_map else [plain(each) for each in value]
        if pandas.isna(value):
            return None
        return str(value) if isinstance(value, int) and abs(value) > 2**53 else value

    def read(path):
        duck = db.sql(f"from '{path}/**/*.parquet'" if os.path.isdir(path) else f"from '{path}'")
        return {
            "types": dict(zip(duck.columns, map(str, duck.types))),
            "duckdb": plain(duck.to_arrow_table().to_pylist()),
            "pyarrow": plain(pq.read_table(path).to_pylist()),
            "pandas": plain(pandas.read_parquet(path).to_dict("records")),
        }

    print(json.dumps({path: read(path) for path in paths}, default=str))


def foreign(path):
    pq.write_table(pa.table({"id": pa.array([0], pa.int32()), "n": [0.5]}), path)


def query(sql):
    print(json.dumps(db.sql(sql).fetchall(), default=str, separators=(",", ":")))


def large(gigabytes):
    """Row groups of 250 MB that do not compress. Prints the number of rows."""
    import os
    count, groups = 1_000_000, 4 * int(gigabytes)
    with pq.ParquetWriter("in.parquet", pa.schema({"id": pa.int64(), "raw": pa.binary(250)})) as writer:
        raw = pa.Array.from_buffers(pa.binary(250), count, [None, pa.py_buffer(os.urandom(250 * count))])
        for n in range(groups):
            writer.write_table(pa.table({"id": range(n * count, (n + 1) * count), "raw": raw}))
    print(groups * count)


globals()[sys.argv[1]](*sys.argv[2:])
