/** Each type and each charset, by the stream and by the copy. The oracle is the server's own `select`. */
import { assert, assertEquals } from "@std/assert";
import { request } from "../../../lib/connectors/mysql/backfill/requests.ts";
import { Source, testOnBoth } from "./change_source.ts";

const text = "json_quote(convert(v using utf8mb4))";
const hex = String.raw`concat('"\\\\x', lower(hex(v)), '"')`;
const time = (zone: string): string =>
  `concat('"', trim(trailing '.' from trim(trailing '0' from date_format(v, '%Y-%m-%dT%T.%f'))), '${zone}"')`;
/** A type, the expression that gives its JSON, and values. */
type Sample = readonly [type: string, json: string, ...values: string[]];
const samples: readonly Sample[] = [
  ["tinyint(1)", "v", "-128", "2"],
  ["tinyint unsigned", "v", "255"],
  ["smallint", "v", "-32768", "32767"],
  ["smallint unsigned", "v", "65535"],
  ["mediumint unsigned", "v", "16777215"],
  ["int", "v", "-2147483648", "2147483647"],
  ["mediumint", "v", "-8388608"],
  ["int unsigned", "v", "4294967295"],
  ["bigint", "v", "-9223372036854775808", "-5", "9007199254740993"],
  ["bigint unsigned", "v", "18446744073709551615"],
  [
    "decimal(65,30)",
    "v",
    "-12345678901234567890123456789012345.123456789012345678901234567890",
    "0",
    "1000000000",
  ],
  ["decimal(5,5)", "v", "-0.00001"],
  ["decimal(10,0)", "v", "1000000000", "0"],
  ["float", "v", "0.1", "-1.5"],
  ["float", "'3.4028233e+38'", "3.4028233e38"],
  ["double", "v", "0.30000000000000004", "5e-324"],
  ["double", "'-1.7976931348623157e+308'", "-1.7976931348623157e308"],
  ["year", "v + 0", "0", "2155"],
  ["bit(64)", "v + 0", "~0"],
  ["bit(9)", "v + 0", "257"],
  ["date", text, "'0001-01-01'", "'2024-02-29'"],
  ["date", "'null'", "'0000-00-00'", "'2024-00-10'", "'2023-02-29'"],
  [
    "datetime(6)",
    time(""),
    "'9999-12-31 23:59:59.999999'",
    "'2026-03-29 02:30:00'",
  ],
  ["datetime(3)", time(""), "'2026-03-29 02:30:00.04'"],
  [
    "timestamp(6) null",
    time("Z"),
    "'2038-01-19 03:14:07.000001'",
    "'1970-01-01 00:00:01'",
    "'2000-02-29 23:59:59'",
    "'2023-03-01'",
  ],
  ["timestamp null", "'null'", "0"],
  ["time(6)", text, "'-838:59:58.000001'"],
  ["time(1)", text, "'-00:00:00.1'"],
  ["time(4)", text, "'-01:02:03.0004'"],
  ["time", text, "'838:59:59'"],
  ["enum('a','b,c','ü\"') character set latin1", text, "'b,c'", "3", "'none'"],
  ["set('x','y','z')", text, "'x,z'", "''"],
  ["text", text, "'é😀'", "'a\\0b\\n'", "x'efbbbf41'"],
  ["char(255)", text, "'a  '"],
  ["binary(4)", hex, "x'ff00'"],
  ["varbinary(4)", hex, "x'ff00'"],
  ...["tinyblob", "blob", "mediumblob", "longblob"].map((
    type,
  ): Sample => [type, hex, "''", "repeat(x'00ff', 127)"]),
  ...["tinytext", "mediumtext", "varchar(300)"].map((
    type,
  ): Sample => [type, text, "''", "repeat('é ', 85)"]),
  [`set(${Array.from({ length: 64 }, (_, n) => `'s${n}'`)})`, text, "'s0,s63'"],
  [`enum(${Array.from({ length: 300 }, (_, n) => `'e${n}'`)})`, text, "300"],
  ["geometry", hex, "st_geomfromtext('POINT(1 2)', 4326)"],
  ["longtext", text, "repeat('a', 17000000)"],
];
const ownSamples: Record<string, readonly Sample[]> = {
  mysql: [[
    "json",
    "v",
    `'{"n": 9007199254740993, "u": 18446744073709551615, "": {}}'`,
    `'[1.0, 0.1, -70000, true, null, "é\\\\n", 1e15, 1e14, 1e-7, -1.5e-15, 1e-16, 1e300]'`,
    "json_array(12345678901234567890.12, cast('2026-01-02 03:04:05.6' as datetime(6)), date'2026-01-02', time'-01:02:03', x'00ff')",
    "json_array(repeat('x', 70000), 70000)",
  ]],
  mariadb: [
    ["uuid", text, "'123e4567-e89b-12d3-a456-426655440000'"],
    [
      "inet6",
      text,
      "'::1'",
      "'1:0:2:3:4:5:6:7'",
      "'::ffff:1.2.3.4'",
      "'1::'",
      "'::'",
    ],
    ["inet4", text, "'10.0.0.0'"],
    ["text compressed", text, "repeat('a', 500)", "'b'", "''"],
  ],
};

/** The JSON of `v`, by the numbers of its table and its row. */
function valuesIn(
  payloads: readonly string[],
): Map<string, string | undefined> {
  return new Map(payloads.map((each) => {
    const [, table, row, value] =
      /"shop\.v(\d+)".*?"n":(\d+),"v":(.*),"u":4294967295\}\}$/s.exec(each) ??
        [];
    return [`${table} ${row}`, value];
  }));
}

async function assertValues(
  source: Source,
  all: readonly Sample[],
): Promise<void> {
  const { server } = source;
  await server.query(
    "set sql_mode = 'allow_invalid_dates'",
    ...all.flatMap(([type, _, ...values], n) => [
      `create table v${n} (y year, b bit, g geometry, n int auto_increment primary key, v ${type}, u int unsigned default 4294967295)`,
      `insert into v${n} (v) values (${values.join("), (")})`,
    ]),
  );
  const streamed = valuesIn(await source.read());
  const copied = valuesIn(
    await new Source(server, { existing_rows: true }).read(),
  );
  const wrong: string[] = [];
  for (const [n, [type, json]] of all.entries()) {
    const rows = await server.query<{ v: string }>(
      "set sql_mode = ''",
      `select convert(concat(${json}) using utf8mb4) v from v${n} order by n`,
    );
    const pairs = rows.flatMap(({ v }, i) => [
      [v, streamed.get(`${n} ${i + 1}`) ?? ""] as const,
      [v.replace("\\u0000", "␀"), copied.get(`${n} ${i + 1}`) ?? ""] as const,
    ]);
    for (const [v, got] of pairs) {
      if (
        got === v ||
        v[0] === '"' && got[0] === '"' && JSON.parse(got) === JSON.parse(v)
      ) continue;
      const at = Math.max(
        0,
        v.split("").findIndex((char, i) => char !== got[i]) - 20,
      );
      wrong.push(
        `${type}: ${got.slice(at, at + 60)} is not ${v.slice(at, at + 60)}`,
      );
    }
  }
  await server.query(`drop table ${all.map((_, n) => `v${n}`)}`);
  assertEquals(wrong, []);
}

testOnBoth("the values of a source", async (server, t) => {
  // The server's defaults must not reach a value.
  await server.query(
    "set global time_zone = '+05:30', global sql_mode = 'ansi_quotes,pad_char_to_full_length'",
  );
  const source = await Source.started(server), { flavor } = server;

  await t.step("gives each type the value of select", async () => {
    await assertValues(source, [...samples, ...ownSamples[flavor]!]);
    assert(source.stage.logged.some((line) => line.includes("0000-00-00")));
  });

  await t.step("gives each charset the text of select", async () => {
    const charsets = await server.query<{ name: string }>(
      "select character_set_name name from information_schema.character_sets where character_set_name <> 'binary'",
    );
    const letters = Array.from(
      { length: 4_000 },
      (_, n) => String.fromCodePoint(n < 1_500 ? n + 1 : n * 13),
    ).join("") +
      "€～〜＼😀";
    const value = `convert(x'${
      new TextEncoder().encode(letters).toHex()
    }' using utf8mb4)`;
    await assertValues(
      source,
      charsets.map((
        { name },
      ) => [
        `text character set ${name}`,
        text,
        `convert(${value} using ${name})`,
      ]),
    );
  });

  await t.step(
    "leaves only the table with a zero date in its key out, until recopy",
    async () => {
      const mirror = new Source(server, { existing_rows: true });
      const sent = async (...statements: string[]) =>
        (await mirror.after("set sql_mode = ''", ...statements)).map((it) =>
          it.split(" ")[1]
        ).sort();
      const recopy = () => request([], mirror.stage, { tables: [] });
      assertEquals(
        await sent(
          "create table a_keyless (n int)",
          "create table days (day date primary key)",
          "create table sound (n int primary key)",
          "insert days values (0)",
          "insert sound values (1)",
        ),
        ["1"],
      );
      assert(
        mirror.stage.logged.some((it) =>
          it.includes("shop.days is left out: a key has a date")
        ),
      );
      await recopy();
      assertEquals(await sent("update days set day = '2026-01-02'"), [
        "1",
        "2026-01-02",
      ]);
      assertEquals(
        await sent(
          "insert days values ('2026-00-01')",
          "insert sound values (2)",
        ),
        ["2"],
      );
      await recopy();
      assertEquals(await sent("delete from days where month(day) = 0"), [
        "1",
        "2",
        "2026-01-02",
      ]);
    },
  );

  if (flavor === "mysql") return;
  await t.step(
    "knows uuid and inet behind renames, and never guesses",
    async () => {
      const uuid = "123e4567-e89b-12d3-a456-426655440000";
      const row = `values ('${uuid}', '10.0.0.1', 'a')`,
        wanted = `insert ${uuid},10.0.0.1,\\x61000000`;
      const columns = "(uuid uuid, ip inet4, b binary(4))";
      await server.query(`create table old ${columns}`);
      const behind = await Source.started(server);
      assertEquals(
        [
          await behind.after(
            `insert old ${row}`,
            "rename table old to new",
            `insert new ${row}`,
            "alter table new rename column uuid to id",
            `insert new ${row}`,
            "create table twin like new",
            `insert twin ${row}`,
            `create table brief ${columns}`,
            `insert brief ${row}`,
            "drop table new, twin, brief",
          ),
          behind.gaps,
        ],
        [Array(5).fill(wanted), []],
      );
      await server.query(
        "set sql_log_bin = 0",
        `create table unseen ${columns}`,
      );
      assertEquals(
        await behind.after(`insert unseen ${row}`, "drop table unseen"),
        [],
      );
      behind.assertGap(/its column uuid is gone/);
    },
  );
});
