/** Drawn tables go to a Parquet sink as blocks and as records. The files, warnings and dead letters must be the same. */
import { assert, assertEquals } from "@std/assert";
import { systemClock } from "../../../../../../lib/base/clock.ts";
import { fileSink } from "../../../../../../lib/connectors/file/definition.ts";
import { driver } from "../../../../../../lib/connectors/file/sink.ts";
import { s3Sink } from "../../../../../../lib/connectors/s3/definition.ts";
import { driver as s3Driver } from "../../../../../../lib/connectors/s3/sink.ts";
import type { StageContext } from "../../../../../../lib/connectors/shared/contract/contract.ts";
import { BatchView } from "../../../../../../lib/core/records/batch_view.ts";
import {
  BlockBuilder,
  writeCellText,
} from "../../../../../../lib/core/records/blocks/block.ts";
import { BlockBatch } from "../../../../../../lib/core/records/blocks/block_batch.ts";
import { constant } from "../../../../../../lib/core/records/byte_writer.ts";
import type { CellForm } from "../../../../../../lib/core/records/cell_json.ts";
import {
  type DataType,
  decimalType,
  type TimeType,
  unknownType,
} from "../../../../../../lib/connectors/shared/column_types/data_type.ts";
import {
  optionsOf,
  stageOf,
} from "../../../../../fixtures/drivers/direct_stage.ts";
import { binaryRowsOf } from "../../../../../fixtures/formats/binary_rows.ts";
import { drawnRow } from "../../../../../fixtures/formats/drawn_json.ts";
import { inFolder } from "../../../../../fixtures/process/in_folder.ts";
import { Chance } from "../../../../../simulation/chance.ts";
import { testSeeds } from "../../../../../fixtures/test_seed.ts";

type Kind = readonly [CellForm, DataType, usual: string, odd: string];

const time = (form: TimeType["form"], digits: number): DataType => (
  { kind: "time", form, digits }
);
const uuid = "c4ca4238-a0b9-2382-0dcc-509a6f75849b";

const kinds: readonly Kind[] = [
  ["number", { kind: "short" }, "0|-7|32767", "32768|-0|1.5"],
  ["number", { kind: "long" }, "1|-4294967297|9223372036854775807", "1e30"],
  ["number", { kind: "ulong" }, "3|18446744073709551615", "-1"],
  ["number", decimalType(9, 2), "12.50|-0.01|1e3|9999999.99", "NaN|0.001"],
  ["number", { kind: "bigDecimal" }, "1.5|12345678901234567890.1", "1e-400"],
  ["number", { kind: "float" }, "0.1|-0|1e+30|NaN", "0.123456789"],
  [
    "number",
    { kind: "double" },
    "0.14285714285714285|-0|1e-300|-Infinity|2",
    "9007199254740993",
  ],
  ["boolean", { kind: "boolean" }, "t|f|true|false", "t"],
  ["text", time("date", 0), "2026-01-31|0001-01-01|infinity", "0044-03-15 BC"],
  ["text", time("clock", 3), "13:45:00|00:00:00.125|13:45", "24:00:00"],
  [
    "timestamp",
    time("instant", 6),
    "2026-01-31 10:00:00.5+00|9999-12-31 23:59:59.999999+00|-infinity",
    "0044-03-15 10:00:00+00 BC|10000-01-01 00:00:00+00",
  ],
  [
    "timestamp",
    time("local", 9),
    "1969-12-31 23:59:59.000000001|2026-01-31T10:00:00",
    "3000-01-01 00:00:00",
  ],
  [
    "text",
    time("instant", 0),
    "2026-01-31T10:00:00+01:30",
    "2026-01-31T10:00:00.1234Z",
  ],
  ["text", { kind: "uuid" }, uuid, `${uuid.toUpperCase()}|${uuid}0`],
  ["text", { kind: "bytes", isHex: true }, "\\x|\\x00ff|\\xAB", "\\x0|AAAA"],
  ["text", { kind: "bytes" }, "|AAEC|/w==", "\\x00|no Base64"],
  [
    "text",
    { kind: "string" },
    `|Zoë|a\tb\n"c"\r|\\N|\x01|007|${"long \\".repeat(200)}`,
    "null",
  ],
  ["json", { kind: "json" }, '{"a": 1}|null| [1,\n2] |"a\\"b"|1.50', "true"],
  ["json", { kind: "list", item: { kind: "int" } }, "[]|[1,null]", '["a"]|3'],
  ["json", unknownType, '{"a":1}|{"b":["\\u00e9"]}|{}', '{"a":1,"a":2}'],
];

const { signal } = new AbortController();
const timeoutMs = 3_600_000, deadlineMs = systemClock.monotonicMs() + timeoutMs;
const call = { timeoutMs, deadlineMs, signal };

/** Counts the batches whose records were made. */
class WatchedBatch extends BlockBatch {
  static made = new Set<BatchView>();

  override get bytes(): Uint8Array {
    WatchedBatch.made.add(this);
    return super.bytes;
  }
}

/** Each part has its own columns. Now and then a part is records, or a column has the values of another. */
function drawnBatch(chance: Chance, table: readonly Kind[], odds: number) {
  const first = { sourceId: "", partition: 0, sequenceNumber: 0n };
  return new WatchedBatch([0, 1, 2].map(() => {
    const columns = chance.shuffled([...table.entries()])
      .slice(chance.below(2)).map(([n, own]) => {
        const kind = chance.happens(odds) ? chance.pick(kinds) : own;
        return { name: `c"${n}`, form: kind[0], kind };
      });
    const rows = new BlockBuilder(), { lines } = rows;
    for (let row = chance.below(8); row >= 0; row--) {
      for (const { kind: [, , usual, odd] } of columns) {
        const texts = chance.happens(odds) ? odd : usual;
        const cell = constant(chance.pick(texts.split("|")));
        if (chance.happens(0.2)) lines.text("\\N");
        else writeCellText(lines, cell, 0, cell.byteLength);
        lines.byte(9);
      }
      lines.bytes[lines.length - 1] = 10;
      rows.end(row);
    }
    const block = rows.take({ columns, keyStart: "" });
    return chance.happens(0.2)
      ? new BatchView(BlockBatch.of(block).bytes)
      : { block, first };
  }));
}

async function outcomeOf(
  batches: readonly BatchView[],
  atSource: DataType,
  options: { readonly folder: string },
): Promise<object> {
  const load = () => Promise.resolve({ atSource, earlier: unknownType });
  const stage = stageOf(), types = { load } as unknown as StageContext["types"];
  const sink = await driver.open(optionsOf(fileSink, options), {
    ...stage,
    types: types!,
  });
  const refused: string[] = [];
  for (const batch of batches) {
    for (const { from, error } of await sink.write(batch, call)) {
      refused.push(`${from} ${error}`);
    }
  }
  // `close` alone gives the rewriting only a moment.
  await sink.finish?.(0);
  await sink.close?.();
  const files = Array.from(Deno.readDirSync(options.folder), (it) => it.name)
    .filter((name) => name.endsWith(".parquet")).sort()
    .map((name) => Deno.readFileSync(`${options.folder}/${name}`).toBase64());
  const warnings = stage.logged.map((it) => it.replaceAll(options.folder, ""));
  return { refused, warnings, files };
}

Deno.test("blocks give the same Parquet files, warnings and dead letters as their records", () =>
  inFolder(async (folder) => {
    const seeds = Number(Deno.env.get("SEEDS") ?? 24);
    for (const seed of testSeeds(seeds)) {
      const chance = new Chance(seed, "blocks"), odds = seed % 3 * 0.01;
      const table = chance.shuffled(kinds).slice(0, 8);
      const fields = table.map(([, type], n) => [`c"${n}`, type] as const);
      const atSource: DataType = odds > 0 && chance.happens(0.3)
        ? unknownType
        : { kind: "object", name: "", fields };
      const batches = [0, 1].map(() => drawnBatch(chance, table, odds));
      const options = {
        format: "parquet",
        rewrite: chance.happens(0.5),
        infer_types: odds === 0 || chance.happens(0.8),
      };
      const outcome = (way: string, batches: readonly BatchView[]) => {
        const own = { ...options, folder: `${folder}/${seed}${way}` };
        return outcomeOf(batches, atSource, own);
      };
      WatchedBatch.made.clear();
      const found = await outcome("blocks", batches);
      assert(odds > 0 || WatchedBatch.made.size === 0, `SEED ${seed}`);
      const records = batches.map(({ bytes }) => new BatchView(bytes));
      assertEquals(found, await outcome("records", records), `SEED ${seed}`);
    }
  }));

/** Counts the batches that took the way of records. */
class WatchedPayloads extends BlockBatch {
  override get inPlace(): BatchView {
    WatchedBatch.made.add(this);
    return super.inPlace;
  }
}

function drawnPayloads(
  chance: Chance,
  odds: number,
  last: string[] = [],
): BatchView {
  const first = { sourceId: "", partition: 0, sequenceNumber: 0n };
  return new WatchedPayloads([0, 1, 2].map((part) => {
    const rows = new BlockBuilder();
    for (let row = chance.below(12); row >= 0; row--) {
      rows.lines.text(drawnRow(chance, odds, ...part === 2 ? last : []));
      rows.end(row);
    }
    const block = rows.take({ columns: [], keyStart: "" });
    return part === 1
      ? new BatchView(BlockBatch.of(block).bytes)
      : { block, first };
  }));
}

Deno.test("blocks of JSON give the same Parquet files, warnings and dead letters as their records", () =>
  inFolder(async (folder) => {
    const seeds = Number(Deno.env.get("SEEDS") ?? 18);
    for (const seed of testSeeds(seeds)) {
      const chance = new Chance(seed, "payloads"), odds = seed % 3 * 0.01;
      const late = seed % 6 === 1 ? ['"late":1', '"late":2'] : ['"late":1'];
      const batches = [
        drawnPayloads(chance, odds),
        drawnPayloads(chance, odds, late),
      ];
      const options = {
        format: "parquet",
        rewrite: chance.happens(0.5),
        infer_types: chance.happens(0.8),
      };
      const outcome = (way: string, batches: readonly BatchView[]) =>
        outcomeOf(batches, unknownType, {
          ...options,
          folder: `${folder}/${seed}${way}`,
        });
      WatchedBatch.made.clear();
      const found = await outcome("blocks", batches);
      assert(odds > 0 || !WatchedBatch.made.has(batches[0]!), `SEED ${seed}`);
      const records = batches.map(({ bytes }) => new BatchView(bytes));
      assertEquals(found, await outcome("records", records), `SEED ${seed}`);
    }
  }));

Deno.test("s3 skips the rows of a block that an object of records has", async () => {
  const objects = new Map<string, { headers: Headers; bytes: Uint8Array }>();
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    async (request) => {
      const { method, url } = request, found = objects.get(url);
      if (method !== "PUT") {
        return found
          ? new Response(null, { headers: found.headers })
          : new Response("<Code>AccessDenied</Code>", { status: 403 });
      }
      const headers = new Headers(request.headers);
      objects.set(url, { headers, bytes: await request.bytes() });
      return new Response();
    },
  );
  const options = optionsOf(s3Sink, {
    endpoint: `http://127.0.0.1:${server.addr.port}`,
    bucket: "lake",
    access_key_id: "a",
    secret_access_key: "b",
    format: "parquet",
  });
  const rows = new BlockBuilder();
  for (const id of [1, 2, 3]) rows.lines.text(`${id}\n`), rows.end(id);
  const columns = [{ name: "id", form: "number" }] as const;
  const block = rows.take({ columns, keyStart: "" });
  const first = new BatchView(BlockBatch.of(block.slice(0, 1)).bytes);
  const sink = await s3Driver.open(options, stageOf());
  for (const batch of [first, BlockBatch.of(block), BlockBatch.of(block)]) {
    assertEquals(await sink.write(batch, call), []);
  }
  await sink.close?.();
  const found = await Promise.all(
    objects.values().map(({ bytes }) => binaryRowsOf("parquet", bytes)),
  );
  assertEquals(found.map((it) => it.flat()), [
    ['{"id":1}'],
    ['{"id":2}', '{"id":3}'],
  ]);
});
