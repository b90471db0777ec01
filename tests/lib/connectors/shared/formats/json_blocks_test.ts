/** Drawn JSON is read with blocks and without. All that a user sees must be the same. */
import { assert, assertEquals } from "@std/assert";
import { crc32cIn } from "../../../../../lib/base/crc32c.ts";
import { FileRecords } from "../../../../../lib/connectors/shared/files/file_records.ts";
import { blockFacts } from "../../../../../lib/connectors/shared/files/format_options.ts";
import { typesOption } from "../../../../../lib/connectors/shared/files/types_option.ts";
import type { RowEnd } from "../../../../../lib/connectors/shared/formats/row.ts";
import { RowReader } from "../../../../../lib/connectors/shared/formats/row_reader.ts";
import { Faults } from "../../../../../lib/core/topology/faults.ts";
import { stageOf } from "../../../../fixtures/drivers/direct_stage.ts";
import { drawnJsonLines } from "../../../../fixtures/formats/drawn_json.ts";
import { TakenRows } from "../../../../fixtures/formats/taken_rows.ts";
import { Chance } from "../../../../simulation/chance.ts";

const rows = 4_400;
const cases = [
  { odds: 0, types: "auto" },
  { odds: 0.002 },
  { odds: 0.05, types: "auto" },
  { odds: 0.002, types: { "*": "auto", paid: "boolean", sum: "text" } },
  { odds: 0.002, types: "auto", flatten: true },
  { odds: 0, types: "auto", format: "json" as const },
];

/** It also scans each row itself. */
class OnlyRecords extends FileRecords {
  override endRow(end: RowEnd, fault?: string): void {
    super.endRow(end, fault);
  }
}

function read(bytes: Uint8Array, given: typeof cases[0], wantsBlocks: boolean) {
  const stage = stageOf(), { flatten, format = "jsonl" } = given;
  const types = given.types
    ? typesOption.read(given.types, "types", new Faults())
    : undefined;
  const out = new (wantsBlocks ? FileRecords : OnlyRecords)(
    "in",
    { record_type: "row", types, flatten, wantsBlocks },
    {
      name: "in",
      checksumOf: ({ raw }) => crc32cIn(raw.view, raw.start, raw.end),
    },
    stage,
  );
  const taken = new TakenRows(out);
  for (const _ of new RowReader(format, { skip_lines: 0 }, out).whole(bytes)) {
    if (out.isFull) taken.take();
  }
  const { inBlocks, records, type, cursors } = taken.take();
  return { inBlocks, records, seen: [stage.logged, type, cursors.join()] };
}

Deno.test("blocks of JSON stand for the same records, with the same warnings and cursors", () => {
  for (const [seed, given] of cases.entries()) {
    const bytes = drawnJsonLines(new Chance(seed, "json"), rows, given.odds);
    const old = read(bytes, given, false), fast = read(bytes, given, true);
    fast.records.forEach((record, i) =>
      assertEquals(record, old.records[i], `seed ${seed}`)
    );
    assertEquals(fast.seen, old.seen, `seed ${seed}`);
    assertEquals(old.inBlocks, 0);
    // The first batch is records.
    const least = given.odds === 0 ? rows - 2_000 : given.odds < 0.01 ? 500 : 0;
    assert(fast.inBlocks >= least, `seed ${seed}: ${fast.inBlocks} in blocks`);
  }
});

Deno.test("a source of JSON sends blocks without `types`", () => {
  for (const [format, path] of [["jsonl", "-"], ["auto", "*.ndjson.gz"]]) {
    assert(blockFacts({ format, path, types: undefined }).sendsBlocks, path);
  }
});
