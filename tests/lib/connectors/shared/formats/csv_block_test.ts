/** Drawn files are read with lines and without. All that a user sees must be the same. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { logTo } from "../../../../../lib/base/log.ts";
import { crc32cIn } from "../../../../../lib/base/crc32c.ts";
import { FileRecords } from "../../../../../lib/connectors/shared/files/file_records.ts";
import { typesOption } from "../../../../../lib/connectors/shared/files/types_option.ts";
import type { RowEnd } from "../../../../../lib/connectors/shared/formats/row.ts";
import { RowReader } from "../../../../../lib/connectors/shared/formats/row_reader.ts";
import { Faults } from "../../../../../lib/core/topology/faults.ts";
import { stageOf } from "../../../../fixtures/drivers/direct_stage.ts";
import { TakenRows } from "../../../../fixtures/formats/taken_rows.ts";
import { Chance } from "../../../../simulation/chance.ts";
import { testSeeds } from "../../../../fixtures/test_seed.ts";

/** The usual cells of a column, its odd ones, and a rule for it. */
const kinds: readonly (readonly [string, string, unknown])[] = [
  [
    "1|-20|0|300|",
    "1.5|1,200|NA|007|-0|+4|1e3| 5|12345678901234567890|999999999999999999",
    "integer",
  ],
  [
    "1.5|20.25|3|-0.5",
    "4.10|100|123456.789|.5|NaN|inf|1e-7|0.1234567890123456789|5.|-0.0|\\N",
    "decimal(6,2)",
  ],
  [
    "0.10|0.14285714285714285|2.5",
    "9007199254740993|0.14285714285714286|1,000.5|-",
    "double",
  ],
  ["1,5|1.234,25|7", "1.234|1.5|n/a|12", {
    type: "decimal",
    decimal_comma: true,
    thousands: ".",
  }],
  ["true|FALSE|True|", "t|tRUE|null|1| true", "boolean"],
  [
    "2026-01-31|2024-02-29",
    "2026-02-30|2026-01-31 10:00:00|31.01.2026|0000-00-00",
    "date",
  ],
  ["31.01.2026|01.02.2026", "2026-01-02|1.2.2026|32.01.2026", {
    type: "date",
    format: "%d.%m.%Y",
  }],
  [
    "2026-01-31 10:00:00|2026-01-31T10:00:01.5",
    "2026-01-31|2026-01-31 10:00|2026-01-31 10:00:00.123456789|2026-01-31 10:00:00Z",
    "timestamp",
  ],
  [
    "2026-01-31 10:00:00+00|2026-01-31T10:00:00Z",
    "2026-01-31 10:00+01|2026-01-31 10:00:00.25-0330|2026-01-31T10:00:00-03:30|2026-01-31 10:00:00",
    "timestamptz",
  ],
  ["10:00:00|23:59:59", "10:00|10:00:00.125|24:00:00", "time"],
  [
    'Zoë|a, b|say "hi"|C:\\dir|| x ',
    "a\nb|a\r\nb\r|\t\x01\b|\0|NA|\\N|😀|Total",
    { type: "text", nulls: ["NA", "\\N"] },
  ],
  ["two\nlines|x;y|", '\\|\\"', { type: "text", keep_empty: true }],
  ["|", "5|NA|text| ", "infer"],
  [
    "c4ca4238-a0b9-2382-0dcc-509a6f75849b",
    "C4CA4238-A0B9-2382-0DCC-509A6F75849B|x",
    "uuid",
  ],
  ['{"a": [1]}|"x"|5', '{"a":\n"\\n"}|{|null', "json"],
];
const badRows = ["", "x", '"open', '"a"b', "Total,1", "\xff", ",,,", "\ufeff1"];
/** A batch of records has up to 2,000 rows, and the sample of types ends after 512 KiB. */
const paddedRows = 140, padding = "p".repeat(4_000), rowCount = 700;

function drawnFile(seed: number) {
  const chance = new Chance(seed, "csv"),
    pick = <T>(all: readonly T[]) => chance.pick(all);
  const columns = Array.from({ length: pick([1, 3, 5]) }, () => pick(kinds));
  const delimiter = pick([",", ",", ";", "\t"]), ending = pick(["\n", "\r\n"]);
  const odd = pick([0, 0.005, 0.03]), quoted = pick([0, 0, 0.3, 1]);
  const names = [
    ...columns.map((_, k) => `c${k}`),
    "pad",
    ...pick([[], [], [""]]),
  ];
  if (chance.happens(0.1)) names[0] = "";
  const field = (cell: string) =>
    /["\r\n]/.test(cell) || cell.includes(delimiter) || chance.happens(quoted)
      ? `"${cell.replaceAll('"', '""')}"`
      : cell;
  const rows = Array.from({ length: rowCount }, (_, n) => {
    const isLate = n >= paddedRows;
    if (isLate && chance.happens(odd / 2)) {
      return pick([...badRows, names.join(delimiter)]);
    }
    const cells = columns.map((kind) =>
      pick(kind[isLate && chance.happens(odd) ? 1 : 0].split("|"))
    );
    cells.push(isLate ? padding.slice(0, pick([0, 9, 1_500])) : padding);
    return names.map((_, k) => field(cells[k] ?? "")).join(delimiter);
  });
  const given = columns.flatMap(([, , rule], k) =>
    chance.happens(0.3) ? [[`c${k}`, rule]] : []
  );
  const text = [names.join(delimiter), ...rows].join(ending);
  // The second byte of `ÿ` becomes a byte that UTF-8 does not have.
  const bytes = new TextEncoder().encode(text).map((byte, at, all) =>
    all[at - 1] === 0xc3 && byte === 0xbf ? 0xff : byte
  );
  return {
    bytes,
    format: delimiter === "\t" ? "tsv" as const : "csv" as const,
    types: {
      "*": pick(["auto", "auto", "infer"]),
      ...Object.fromEntries(given),
    },
    hasChecksum: chance.happens(0.5),
  };
}

class OnlyRecords extends FileRecords {
  override get lines(): undefined {
    return undefined;
  }
}

function read(
  file: ReturnType<typeof drawnFile>,
  Output: typeof FileRecords,
  wantsBlocks: boolean,
) {
  const said: unknown[] = [];
  const log = logTo(({ message, fields, problem }) =>
    void said.push([message, fields, problem])
  );
  const types = typesOption.read(file.types, "types", new Faults());
  // Only a larger file would outlast the search for columns that need a rule.
  const checksumOf = ({ raw }: RowEnd) =>
    crc32cIn(raw.view, raw.start, raw.end);
  const keys = { name: "in", ...file.hasChecksum && { checksumOf } };
  const out = new Output(
    "in",
    { record_type: "row", types, wantsBlocks },
    keys,
    { ...stageOf(), log },
  );
  const taken = new TakenRows(out);
  for (
    const _ of new RowReader(file.format, { skip_lines: 0 }, out).whole(
      file.bytes,
    )
  ) {
    if (out.isFull) taken.take();
  }
  const { inBlocks, records, type, cursors } = taken.take();
  return { inBlocks, records, seen: { said, type, cursors } };
}

Deno.test("the lines of CSV stand for the same records, with the same warnings and cursors", () => {
  let inBlocks = 0;
  // Some seeds need more files until enough rows have come in blocks.
  for (const [files, seed] of testSeeds(100).entries()) {
    if (files >= 15 && inBlocks > rowCount) break;
    const file = drawnFile(seed), old = read(file, OnlyRecords, false);
    const fast = read(file, FileRecords, seed % 5 > 0);
    assertEquals(fast.records.length, old.records.length, `seed ${seed}`);
    fast.records.forEach((record, i) =>
      assertEquals(record, old.records[i], `seed ${seed}`)
    );
    assertEquals(fast.seen, old.seen, `seed ${seed}`);
    inBlocks += fast.inBlocks;
  }
  assert(inBlocks > rowCount, `${inBlocks} rows in blocks`);
});

Deno.test("ordinary cells of CSV do not end a block", () => {
  for (const [usual, , rule] of kinds) {
    const cells = usual.split("|").map((it) =>
      /[",\n]/.test(it) ? `"${it.replaceAll('"', '""')}"` : it
    );
    const rows = Array.from(
      { length: 2_500 },
      (_, n) => `${n},${cells[n % cells.length]},""`,
    );
    const bytes = new TextEncoder().encode(["id,c,d", ...rows].join("\r\n"));
    for (const c of ["auto", rule].filter((it) => it !== "infer")) {
      const file = {
        bytes,
        format: "csv" as const,
        types: { "*": "auto", c },
        hasChecksum: false,
      };
      assertEquals(read(file, FileRecords, true).inBlocks, 500, usual);
    }
  }
});

Deno.test("the readings of a sample are reported before the warnings about its rows", () => {
  const bytes = new TextEncoder().encode("a,b\nid,sum\n1,5\n2,7\n3,9\n");
  const file = {
    bytes,
    format: "csv" as const,
    types: { "*": "auto" },
    hasChecksum: false,
  };
  const said = JSON.stringify(read(file, FileRecords, true).seen.said);
  assertMatch(said, /stays text.*part of the header/);
});
