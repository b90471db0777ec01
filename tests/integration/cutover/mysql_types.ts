/** The manual's table of MySQL's types, with values for each type. */
import { assertEquals } from "@std/assert";
import { root } from "../../fixtures/manual/manual_blocks.ts";
import type { Flavor } from "../../fixtures/servers/mysql.ts";

/** A value as SQL of the source, and the text that an application in Berlin compares it with. */
type Value = readonly [sql: string, text: string];

export interface Sample {
  /** The type at the source, and what may follow it in a definition. */
  readonly type: string;
  readonly options: string;
  readonly made: string;
  readonly own: readonly string[];
  readonly isNamed: boolean;
  readonly values: readonly Value[];
}

const plain = (...texts: string[]) => texts.map((it): Value => [it, it]);
const quoted = (...texts: string[]) =>
  texts.map((it): Value => [`'${it}'`, it]);
const bytes = (...all: string[]) =>
  all.map((it): Value => [`x'${it}'`, `\\x${it}`]);
const times = (fraction: string) =>
  quoted(`2026-01-05 00:30:00${fraction}`, "2026-07-05 23:59:59");
/** The sessions of the source have UTC. The second value is in the hour that the clocks repeat. */
const instants = (fraction: string): Value[] => [
  [`'2026-01-04 23:30:00${fraction}'`, `2026-01-05 00:30:00${fraction}`],
  ["'2026-10-25 01:30:00'", "2026-10-25 02:30:00"],
];
const texts = [...quoted("", "é 😀 "), [String.raw`'a''\\'`, "a'\\"] as const];
const uuid = "0190a0b0-c0d0-7e0f-8010-203040500000";
/** The target's text is the answer of the source. */
const shape = (text: string): Value[] => [[`st_geomfromtext('${text}')`, ""]];
const ring = "((0 0,1 0,1 1,0 0))";

const values: Record<string, readonly Value[]> = {
  "tinyint(1)": plain("0", "1"),
  "bit(1)": [["b'0'", "0"], ["b'1'", "1"]],
  "tinyint": plain("-128", "127"),
  "tinyint unsigned": plain("255"),
  "smallint": plain("-32768", "32767"),
  "year": plain("0", "1901", "2155"),
  "smallint unsigned": plain("65535"),
  "mediumint": plain("-8388608", "8388607"),
  "mediumint unsigned": plain("16777215"),
  "int": plain("-2147483648", "2147483647"),
  "int unsigned": plain("4294967295"),
  "bigint": plain("-9223372036854775808", "9223372036854775807"),
  "bigint unsigned": plain("9223372036854775807"),
  "bit(9)": plain("0", "257"),
  "bit(64)": plain("9223372036854775807"),
  "int(5) zerofill": plain("42"),
  "decimal(30,10)": plain("-99999999999999999999.9999999999", "0.1"),
  "float": plain("0.1", "-1.5e30"),
  "float(7,2)": plain("12345.67"),
  "double": plain("0.30000000000000004", "-1e30"),
  "double(9,3)": plain("123456.789"),
  "date": quoted("1000-01-01", "9999-12-31"),
  "time": quoted("00:00:00", "23:59:59"),
  "time(2)": quoted("838:59:58.99", "-00:00:01.5", "24:00:00"),
  "datetime": times(""),
  "datetime(3)": times(".12"),
  "datetime(6)": times(".000001"),
  "timestamp": instants(""),
  "timestamp(3)": instants(".12"),
  "timestamp(6)": instants(".000001"),
  "char(9)": [["'é  '", "é"], ...quoted("", "123456789")],
  "varchar(9)": [...texts, ...quoted("😀".repeat(9))],
  "char(36)": quoted(uuid),
  "tinytext": quoted("é€"),
  "text": texts,
  "mediumtext": texts,
  "longtext": texts,
  "enum('a','b')": quoted("b"),
  "set('a','b')": quoted("", "a,b"),
  "binary(3)": [["x'ff'", "\\xff0000"]],
  "varbinary(9)": bytes("", "00ff00"),
  "tinyblob": bytes("5c78"),
  "blob": bytes("00"),
  "mediumblob": bytes("27"),
  "longblob": bytes("ff"),
  "binary(16)": bytes(uuid.replaceAll("-", "")),
  "json": quoted('{"a": [1, 2.5, "é"], "b": null}', '"x"', "null"),
  "uuid": quoted(uuid),
  "inet4": quoted("10.0.0.0"),
  "inet6": quoted("2001:db8::", "::ffff:1.2.3.4"),
  "geometry": shape("point(1 2)"),
  "point": shape("point(1 2)"),
  "linestring": shape("linestring(0 0,1 1)"),
  "polygon": shape(`polygon${ring}`),
  "multipoint": shape("multipoint(0 0,1 1)"),
  "multilinestring": shape("multilinestring((0 0,1 1))"),
  "multipolygon": shape(`multipolygon(${ring})`),
  "geometrycollection": shape("geometrycollection(point(1 2))"),
  "vector(2)": bytes("0000803f00000040"),
};

const options: Record<string, string> = {
  "char(9)": "character set latin1",
  "varchar(9)": "collate utf8mb4_bin",
  "tinytext": "collate latin1_swedish_ci",
  "mediumtext": "character set utf16",
};

export async function samplesOf(flavor: Flavor): Promise<Sample[]> {
  const page = await Deno.readTextFile(`${root}docs/reference/cutover.md`);
  const section = page.split("### Types of MySQL")[1]!.split("\n## ")[0]!;
  const codes = (cell: string) => cell.split("`").filter((_, n) => n % 2);
  const all = section.match(/^\| `.*/gm)!.flatMap((line) => {
    const [, from, made, own, warning] = line.split("|");
    return codes(from!).map((type) => ({
      ...{ type, options: options[type] ?? "", values: values[type]! },
      made: codes(made!)[0]!,
      own: codes(own!),
      isNamed: warning!.trim() !== "",
      only: / of (\w+)/.exec(from!)?.[1]?.toLowerCase() ?? flavor,
    }));
  });
  assertEquals(
    new Set(all.map(({ type }) => type)),
    new Set(Object.keys(values)),
  );
  return all.filter(({ only }) => only === flavor);
}
