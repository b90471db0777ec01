/** A table with every built-in type that a column can have, and the extreme values of each. */
import type postgres from "postgres";

const texts = [
  "",
  " a ",
  "NULL",
  "\\N",
  "\\.",
  "\"'\\{,}\t\r\n\b\f\x01\x7f",
  "é€😀\u2028\ufeff",
];
const json = [
  "null",
  '"null"',
  '""',
  "1.000",
  "1e400",
  "-0",
  '{"a": [1, "\\n\\\\\\u0001"]}',
];
const times = [
  "infinity",
  "-infinity",
  "4713-11-24 00:00:00 BC",
  "2026-01-31 13:45:00.000001",
];
const floats = ["NaN", "Infinity", "-Infinity", "-0", "0.1"];

const values: Record<string, readonly string[]> = {
  "bool": ["t", "f"],
  "int2": ["-32768", "32767"],
  "int4": ["-2147483648", "2147483647"],
  "int8": ["-9223372036854775808", "9223372036854775807"],
  "float4": [...floats, "1e-45", "3.4028235e38"],
  "float8": [...floats, "5e-324", "1.7976931348623157e308"],
  "numeric": [
    ...floats,
    "1.500",
    "9".repeat(131_072),
    `-0.${"0".repeat(16_382)}1`,
  ],
  "numeric(5,-2)": ["9999900"],
  "money": ["-92233720368547758.08", "92233720368547758.07"],
  "text": texts,
  "varchar(20)": texts,
  "char(20)": texts,
  "bpchar": texts,
  "name": texts,
  '"char"': ["", "a", "\\", "\\377"],
  "bytea": ["", "\\x00ff5c"],
  "json": [
    ...json,
    ' {"a":1,\r\n\t"a" : 2}\n',
    " null ",
    '"\\u0000"',
    '"\\ud800"',
  ],
  "jsonb": json,
  "jsonpath": ['$.a[*] ? (@ == "\\n")'],
  "xml": ["", "a<b>\n</b>", '<?xml version="1.1"?><a/>'],
  "date": ["infinity", "-infinity", "4714-11-24 BC", "5874897-12-31"],
  "timestamp": [...times, "294276-12-31 23:59:59.999999"],
  "timestamptz": [
    ...times,
    "294276-12-31 23:59:59.999999+00",
    "1800-01-01 00:00+00:53:28",
  ],
  "timestamp(0)": ["2026-01-31 13:45"],
  "time": ["00:00", "24:00", "23:59:59.999999"],
  "timetz": ["00:00+15:59", "24:00-15:59:59"],
  "interval": [
    "0",
    "-1 mon +1 day -00:00:00.000001",
    "178956970 years 7 mons 2147483647 days 2562047788:00:54.775806",
    "-178956970 years -8 mons -2147483648 days -2562047788:00:54.775807",
  ],
  "interval year to month": ["-1-2"],
  "interval day to second(2)": ["1 02:03:04.56"],
  "bit(3)": ["101"],
  "varbit": ["", "1010101010"],
  "uuid": ["ffffffff-ffff-ffff-ffff-ffffffffffff"],
  "inet": ["::ffff:1.2.3.4/100", "0.0.0.0/0"],
  "cidr": ["10.0.0.0/8"],
  "macaddr": ["ff:ff:ff:ff:ff:ff"],
  "macaddr8": ["00:00:00:00:00:00:00:01"],
  "point": ["(NaN,-1e308)"],
  "line": ["{1,-1,0.1}"],
  "lseg": ["[(0,0),(1,0.1)]"],
  "box": ["(1,1),(0,0)", "(Infinity,2),(0,0)"],
  "path": ["[(0,0),(1,1)]", "((0,0),(1,1))"],
  "polygon": ["((0,0),(1,1),(1,0))"],
  "circle": ["<(0,0),1e-300>"],
  "tsvector": ["", "'a\\\\ ''b':1A,16383"],
  "tsquery": ["", "a:*B <2> !(b | c)"],
  "int4range": ["empty", "(,)"],
  "int8range": ["[1,9223372036854775807)"],
  "numrange": ["(1.10,NaN]"],
  "daterange": ["[-infinity,infinity]"],
  "tsrange": ['["0001-01-01 BC",)'],
  "tstzrange": ['["2026-01-31 13:45+05",)'],
  "int4multirange": ["{}", "{[1,2),[5,)}"],
  "int8multirange": ["{(,1)}"],
  "nummultirange": ["{[1.0,2]}"],
  "datemultirange": ["{[2026-01-31,)}"],
  "tsmultirange": ["{[2026-01-31,)}"],
  "tstzmultirange": ["{[2026-01-31,)}"],
  "oid": ["4294967295"],
  "xid": ["4294967295"],
  "xid8": ["18446744073709551615"],
  "cid": ["4294967295"],
  "tid": ["(4294967295,65535)"],
  "pg_lsn": ["FFFFFFFF/FFFFFFFF"],
  "pg_snapshot": ["10:20:10,14"],
  "txid_snapshot": ["10:20:"],
  "int2vector": ["1 2"],
  "oidvector": ["1 2"],
  "aclitem": ["=r/postgres"],
  "refcursor": ["a b"],
  "regclass": ["pg_class", "every_type"],
  "regcollation": ['"C"'],
  "regconfig": ["english"],
  "regdictionary": ["simple"],
  "regnamespace": ["public"],
  "regoper": ["||/"],
  "regoperator": ["+(int,int)"],
  "regproc": ["now"],
  "regprocedure": ["abs(int)"],
  "regrole": ["postgres"],
  "regtype": ["int[]"],
  "int4[]": ["{}", "[-1:0][2:2]={{1},{NULL}}"],
  '"Own"."Mood"': ["", "it's \\"],
  '"Own".short': ["abc"],
  '"Own".doc': ["null", '"a"'],
  '"Own".feeling': [""],
  '"Own".pair': ["(,)", '("a""b",{1})'],
  '"Own".span': ["[0.1,2)"],
  "hstore": ['"a"=>NULL, "\\""=>"b"'],
};

/** Each type has a column, and another one for an array of the same value. */
export async function createEveryType(sql: postgres.Sql): Promise<void> {
  const columns = Object.keys(values).flatMap((
    type,
    n,
  ) => [`c${n} ${type}`, `a${n} ${type}[]`]);
  await sql.unsafe(`
    create extension hstore;
    create schema "Own";
    create type "Own"."Mood" as enum ('', 'it''s \\');
    create domain "Own".short as varchar(3) check (value <> '');
    create domain "Own".doc as jsonb;
    create domain "Own".feeling as "Own"."Mood";
    create type "Own".pair as (name "Own".short, "Numbers" int[]);
    create type "Own".span as range (subtype = float8);
    create table every_type (id serial primary key, ${columns})`);
}

/** Inserts rows until each value has occurred, and a row of NULLs. */
export async function insertEveryValue(sql: postgres.Sql): Promise<void> {
  const types = Object.entries(values);
  const rows = Math.max(...types.map(([, all]) => all.length));
  for (let row = 0; row <= rows; row++) {
    const list = types.flatMap(([type, all]) => {
      const value = all[row] === undefined ? "null" : `$v$${all[row]}$v$`;
      return [`${value}::${type}`, `array[${value}::${type}]`];
    });
    await sql.unsafe(`insert into every_type values (default, ${list})`);
  }
}
