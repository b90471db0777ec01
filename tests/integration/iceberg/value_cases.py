"""A value arrives unchanged, or its record is refused with the name of the field."""
import json

import pyarrow as pa

import table
from sink_case import SinkCase, orders

POINT = pa.struct([pa.field("x", pa.int32(), nullable=False)])

# For each type: JSON that fits, with the text that DuckDB shows for it, and JSON that does not fit.
TYPES = [
    (pa.bool_(), {"true": "true", "false": "false"}, ["1", '"true"']),
    (pa.int32(), {"-2147483648": "-2147483648", "1.0": "1", "1e3": "1000"}, ["2147483648", "1.5", "true"]),
    (
        pa.int64(),
        {"9223372036854775807": "9223372036854775807", '"9007199254740993"': "9007199254740993"},
        ["9223372036854775808", "1e999999999", "1e-999999999", "9" * 5000, '"007"', '"1_0"', '"١"', '""', "NaN"],
    ),
    (pa.decimal128(5, 2), {"-999.99": "-999.99", "0.100": "0.10", '"1e2"': "100.00"}, ["1000", "0.001", '"NaN"']),
    (pa.decimal128(18, 2), {"9999999999999999.99": "9999999999999999.99"}, ["0.30000000000000004", "1e16"]),
    (pa.decimal128(38, 10), {f"{'9' * 28}.0123456789": f"{'9' * 28}.0123456789"}, [f"1.{'0' * 50}1", "1e28"]),
    (pa.float32(), {"0.1": "0.1", "0.10000000149011612": "0.1"}, ["16777217", "0.123456789", "1e39", "1e-50"]),
    (
        pa.float64(),
        {"0.1": "0.1", "0.10000000000000001": "0.1", "5e-324": "5e-324", "0": "0.0"},
        ["9007199254740993", "1e400", "1e-400", "Infinity"],
    ),
    (
        pa.string(),
        {'""': "", '"é\\u0000😀"': "é\0😀", json.dumps("ü" * 9000): "ü" * 9000},
        ["1", "{}", '"\\ud800"', json.dumps("\ud7ff" * 17)],
    ),
    (
        pa.date32(),
        {'"0001-01-01"': "0001-01-01", '"9999-12-31"': "9999-12-31"},
        ['"2026-02-30"', '"2026-01-31T08:00:00Z"', '"2026-W05"', "20000"],
    ),
    (pa.time64("us"), {'"23:59:59.999999"': "23:59:59.999999"}, ['"24:00:00"', '"08:00:00Z"', '"08:00:00.0000001"']),
    (
        pa.timestamp("us"),
        {'"2026-03-08 02:30:00"': "2026-03-08 02:30:00"},
        ['"2026-01-31T08:00:00+01:00"', '"2026-01-31T08:00:00Z"', '"2026-01-31"'],
    ),
    (
        pa.timestamp("us", "UTC"),
        {
            '"2026-01-31T08:00:00.260514+05:45"': "2026-01-31 02:15:00.260514+00",
            '"2026-01-31 08:00:00.123456000-03"': "2026-01-31 11:00:00.123456+00",
            '"1969-12-31T23:59:59.9Z"': "1969-12-31 23:59:59.9+00",
            '"9999-12-31T23:59:59Z"': "9999-12-31 23:59:59+00",
        },
        [
            '"2026-01-31T08:00:00"',
            '"2026-01-31T08:00:00.123456789Z"',
            '"2016-12-31T23:59:60Z"',
            '"9999-12-31T23:59:59-01:00"',
            "1769846400000",
        ],
    ),
    (POINT, {'{"x":1}': "{'x': 1}"}, ["{}", '{"x":1,"y":2}', '{"x":1.5}', "[1]"]),
    (pa.list_(pa.string()), {"[]": "[]", '["a",null]': "[a, NULL]"}, ['"ab"', "[1]"]),
    (pa.map_(pa.string(), pa.int64()), {"{}": "{}", '{"a":1}': "{a=1}"}, ['{"a":1.5}', "[]"]),
    (pa.list_(POINT), {"[]": "[]", '[{"x":1},null]': "[{'x': 1}, NULL]"}, ["null"]),
    (pa.map_(pa.string(), POINT), {'{"a":{"x":1}}': "{a={'x': 1}}"}, ["null"]),
]


def records_of(values):
    return [(b"", f'{{"it":{value}}}'.encode()) for value in values]


class Values(SinkCase):
    def test_each_type(self):
        for kind, fits, misfits in TYPES:
            with self.subTest(str(kind)):
                self.new_table(COLUMNS=[pa.field("it", kind)])
                nulls = [] if "null" in misfits else ["null"]
                errors = self.write(records_of([*misfits, *fits, *nulls]))
                self.assertEqual(list(errors), list(range(len(misfits))), errors)
                for error in errors.values():
                    self.assertRegex(error, r'^The field "it\b.{,200}$')
                # A file with only nulls has no bounds.
                self.assertEqual(self.write(records_of(nulls)), {})
                self.assertEqual(self.column("it::text"), [*fits.values()] + [None, None] * len(nulls))

    def test_records_that_are_no_rows(self):
        misfits = {
            b"{}": '"id" must be a whole number',
            b'{"id":1,"ID":1}': '"ID" has no column',
            b'{"id":1,"_row":1}': '"_row" has no column',
            b'{"id":1,"\\udc00":1}': '"\\udc00" has no column',
            b'{"id":1,"id":2}': '"id" occurs 2 times',
            b'[{"id":1}]': "must be a JSON object, but is a list",
            b"null": "must be a JSON object",
            b'{"id":1}\n{"id":2}': "not readable",
            b'{"id":1,"shop":"\xff"}': "not readable",
            b"[" * 200_000: "not readable",
            b"": "not readable",
        }
        errors = self.write([(b"", payload) for payload in misfits] + orders(7))
        for text, error in zip(misfits.values(), errors.values(), strict=True):
            self.assertIn(text, error)
        self.assertEqual(self.column(), [7])

    def test_names_that_parquet_changes(self):
        self.new_table(COLUMNS=[pa.field("1st name", pa.string()), pa.field("a.b", pa.string())])
        self.write([(b"", b'{"1st name":"Ada","a.b":"!"}')])
        self.assertEqual(self.column('"1st name" || "a.b"'), ["Ada!"])

    def test_a_column_of_an_unknown_type_is_no_fault_of_a_record(self):
        self.new_table(COLUMNS=[pa.field("id", pa.uuid())])
        self.assert_outage(orders(1), 'the column "id" of type uuid')

    def test_an_existing_table_needs_the_columns_for_keys(self):
        table.open_catalog().create_namespace_if_not_exists("shop")
        old = pa.table({"id": [1]})
        table.open_catalog().create_table(table.TABLE, old.schema).append(old)
        self.assert_outage(orders(2), "needs the columns _key (binary) and _row (long)")
        table.open_table().update_schema().union_by_name(table.KEY_COLUMNS).commit()
        self.write(orders(2))
        self.restart()
        self.write(orders(2))
        self.assertCountEqual(self.column(), [1, 2])

    def test_partitions_that_pyiceberg_mishandles(self):
        for kind, source, transform in [
            (pa.float64(), "it", "identity"),
            (pa.decimal128(5, 2), "it", "truncate[10]"),
            (POINT, "it.x", "identity"),
        ]:
            self.new_table(COLUMNS=[pa.field("it", kind)])
            table.open_table().update_spec().add_field(source, transform, "part").commit()
            self.assert_outage(records_of(["null"]), 'cannot partition by "part"')

    def test_a_partitioned_table(self):
        table.open_table().update_spec().add_field("at", "day").add_identity("shop").add_identity("id").commit()
        shops = ["a/b", "..", "", None, "ü" * 500]
        rows = [{"id": 1, "at": "1969-12-31T23:59:59Z", "shop": shop} for shop in shops]
        records = [(b"%d" % index, json.dumps(row).encode()) for index, row in enumerate(rows)]
        self.write(records[:3])
        self.restart()
        self.write(records)
        self.assertEqual(self.column("shop"), shops)
        self.assertNotIn("write.object-storage.enabled", table.open_table().properties)
