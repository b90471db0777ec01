/** Draws a typed table, with the statements that make it and the queries that a user would ask. */
import type { Random } from "../../../lib/base/random.ts";

export const engines = ["postgres", "mysql", "sqlite"] as const;
export type Engine = typeof engines[number];

interface Kind {
  /** By the order of `engines`. An engine without such a type has none. */
  readonly types: readonly (string | undefined)[];
  /** As SQL writes them between quotes. */
  readonly values: readonly string[];
  readonly queries: readonly ("extremes" | "sum" | "equal")[];
}

const counted = ["extremes", "sum", "equal"] as const;
const ordered = ["extremes", "equal"] as const;
const texts = (...values: string[]): Kind => (
  {
    types: ["text", "text collate utf8mb4_bin", "text"],
    values,
    queries: ordered,
  }
);

const kinds: Readonly<Record<string, Kind>> = {
  small: {
    types: ["smallint", "smallint", "integer"],
    values: ["0", "1", "-7", "9", "10", "32767"],
    queries: counted,
  },
  big: {
    types: ["bigint", "bigint", "bigint"],
    values: ["9007199254740993", "-9007199254740995", "42", "100"],
    queries: counted,
  },
  money: {
    types: ["numeric(12,2)", "decimal(12,2)", "numeric(12,2)"],
    values: ["0.10", "0.20", "9.90", "55.90", "-1234.56", "1000.00"],
    queries: counted,
  },
  wide: {
    types: ["numeric(30,10)", "decimal(30,10)"],
    values: ["12345678901234567890.0123456789", "0.0000000001", "9.5"],
    queries: counted,
  },
  float: {
    types: ["float8", "double", "real"],
    values: ["0.1", "1e-7", "-2.5", "1e22", "3", "0.30000000000000004"],
    queries: ordered,
  },
  flag: { types: ["boolean"], values: ["true", "false"], queries: ["equal"] },
  day: {
    types: ["date", "date", "date"],
    values: ["2024-02-29", "1969-12-31", "2001-01-02", "9999-12-31"],
    queries: ordered,
  },
  moment: {
    types: ["timestamp", "datetime(6)", "datetime"],
    values: [
      "2024-03-31 02:30:00",
      "1999-12-31 23:59:59.999999",
      "2024-01-01 00:00:00",
    ],
    queries: ordered,
  },
  instant: {
    types: ["timestamptz"],
    values: [
      "2024-10-27 02:30:00+02",
      "2024-10-27 02:15:00.5+01",
      "1970-01-01 00:00:00+00",
    ],
    queries: ordered,
  },
  clock: {
    types: ["time", "time(3)"],
    values: ["00:00:00", "09:05:00", "23:59:59.125"],
    queries: ordered,
  },
  uuid: {
    types: ["uuid"],
    values: [
      "0190a6f0-7b1c-7d3e-8f00-00000000000a",
      "ffffffff-0000-4000-8000-000000000001",
    ],
    queries: ["equal"],
  },
  doc: {
    types: ["jsonb"],
    values: ['{"a": 1, "b": [true, null]}', '{"a": 2.50}', "[1, 2]"],
    queries: ["equal"],
  },
  bytes: {
    types: ["bytea"],
    values: ["\\x00ff", "\\x", "\\x414243"],
    queries: ["equal"],
  },
  padded: {
    types: ["char(10)", "char(10) collate utf8mb4_bin"],
    values: ["English", "de", "Zulu"],
    queries: ordered,
  },
  words: texts(
    "Oslo",
    "Łódź 東京 🙂",
    'a "b", c',
    "two\nlines",
    " lead",
    "O'Neil",
    "",
    "NA",
    "tab\there",
  ),
  formula: texts("=1+1", "@home", "-", "plain"),
  zip: texts("01067", "10115", "9000"),
  digits: texts("9", "10", "115"),
  version: texts("1.10", "1.1", "2.0"),
  truth: texts("true", "false"),
  dated: texts("2024-01-31", "2023-12-01"),
  absent: texts("NA", "n/a", "7"),
};

/** Not all formats have these types. */
const further: Readonly<Record<string, Pick<Kind, "types" | "values">>> = {
  real: { types: ["real", "float"], values: ["0.1", "-3", "1e30"] },
  loose: {
    types: ["numeric"],
    values: ["1", "0.500", "-12345678901234567890"],
  },
  span: { types: ["interval"], values: ["1 day 2 hours", "-3 months"] },
  zoned: { types: ["timetz"], values: ["09:05:00+02"] },
  host: { types: ["inet"], values: ["127.0.0.1", "::1"] },
  raw: { types: ["json", "json"], values: ['{"a":\t"b\\n"}', "7", '"x"'] },
  list: { types: ["int[]"], values: ["{1,2}", "{}", "{NULL}"] },
  names: { types: ["text[]"], values: ['{"a,b","c\\\\d"}', "{x}"] },
  short: { types: ["varchar(9)", "varchar(9)"], values: ["", "\\N", "\\."] },
  choice: { types: [undefined, "enum('a','b')"], values: ["a", "b"] },
  blob: { types: [undefined, "blob"], values: ["", "a\tb"] },
  year: { types: [undefined, "year"], values: ["1999"] },
  huge: {
    types: [undefined, "bigint unsigned"],
    values: ["18446744073709551615", "1"],
  },
};

/** A large table has each of these values a few times. */
const rare: Readonly<Record<Engine, Record<string, readonly string[]>>> = {
  postgres: {
    float: ["NaN", "-Infinity", "-0"],
    money: ["NaN"],
    day: ["infinity", "0044-03-15 BC"],
    moment: ["-infinity", "12345-01-01 00:00:00"],
    instant: ["infinity", "0001-01-01 00:00:00+00 BC"],
    clock: ["24:00:00"],
    raw: ["null"],
    list: ["[0:1]={1,2}", "{{1},{2}}"],
    words: ["a\r\b\f\v\x01", "é\\\t".repeat(20_000), "a".repeat(1_100_000)],
  },
  mysql: { clock: ["-100:00:00"], words: ["a\r\x01", "é\t".repeat(20_000)] },
  sqlite: {},
};

export interface DrawnColumn {
  /** No other text of a run contains it. */
  readonly name: string;
  readonly type: string;
  /** Its numbers have several right spellings. */
  readonly isFloat: boolean;
  readonly values: readonly (string | null)[];
  /** Each is an expression over all rows. */
  readonly queries: readonly string[];
}

export function pick<T>(random: Random, all: readonly T[]): T {
  return all[Math.floor(random() * all.length)]!;
}

/** Has about two thirds of the engine's kinds. */
export function drawColumns(random: Random, engine: Engine): DrawnColumn[] {
  const rows = pick(random, [3, 40, 700]);
  return Object.entries(kinds).flatMap(([kind, { types, values, queries }]) => {
    const type = types[engines.indexOf(engine)], name = `c_${kind}_`;
    if (!type || random() < 1 / 3) return [];
    const nulls = pick(random, [0, 0, 0.3]);
    const own = Array.from(
      { length: rows },
      () => random() < nulls ? null : pick(random, values),
    );
    const expressions = {
      extremes: [`min(${name})`, `max(${name})`],
      sum: [`sum(${name})`],
      equal: values.map((it) =>
        `sum(case when ${name} = ${literal(it)} then id else 0 end)`
      ),
    };
    const all = [`count(${name})`, ...queries.flatMap((it) => expressions[it])];
    return [{
      name,
      type,
      isFloat: kind === "float",
      values: own,
      queries: all,
    }];
  });
}

type Values = Pick<DrawnColumn, "name" | "type" | "values">;

/** Has every kind of the engine, but seldom arrays, whose odd values keep PostgreSQL's sink from taking a block. Half of the columns with rare values get some. */
export function drawLargeTable(
  random: Random,
  engine: Engine,
  rows: number,
): Values[] {
  const all = Object.entries({ ...kinds, ...further });
  const hasArrays = random() < 1 / 3;
  return all.flatMap(([kind, { types, values }]) => {
    const type = types[engines.indexOf(engine)];
    if (!type || type.endsWith("[]") && !hasArrays) return [];
    const nulls = pick(random, [0, 0, 0.3]);
    const odd = random() < 0.5 ? rare[engine][kind] : undefined;
    const own = Array.from({ length: rows }, () => {
      if (odd && random() < 3 / rows) return pick(random, odd);
      return random() < nulls ? null : pick(random, values);
    });
    // MySQL reads a backslash in a literal as an escape.
    const written = engine === "mysql"
      ? own.map((it) => it?.replaceAll("\\", "\\\\") ?? null)
      : own;
    return [{ name: `c_${kind}_`, type, values: written }];
  });
}

/** Gives a few lines of a CSV file a further cell, a word, a long number or a stray quote. */
export function spoiled(random: Random, lines: readonly string[]): string[] {
  const faults = [",more", "x", "00000000000000000001", ".123", ' "'];
  return lines.map((line, n) => {
    if (!/^\d+,/.test(line) || n % 1_999 > 0) return line;
    const cells = line.split(",");
    cells[1 + Math.floor(random() * 5)] += pick(random, faults);
    return cells.join(",");
  }).concat('1,too short,"');
}

export function creationOf(
  table: string,
  columns: readonly Values[],
): string[] {
  const definitions = columns.map(({ name, type }) => `${name} ${type}`);
  const rows = columns[0]!.values.map((_, n) =>
    `(${n + 1}, ${columns.map(({ values }) => literal(values[n]!))})`
  );
  return [
    `create table ${table} (id integer primary key, ${definitions})`,
    `insert into ${table} values ${rows}`,
  ];
}

function literal(value: string | null): string {
  return value === null ? "null" : `'${value.replaceAll("'", "''")}'`;
}
