/** The field widener must give a file the same rows and schema as a full rewrite does. */
import { assertEquals, assertRejects } from "@std/assert";
import { Buffer } from "node:buffer";
import { writerName } from "../../../../../../lib/connectors/shared/formats/parquet/codes.ts";
import { BlockBuilder } from "../../../../../../lib/core/records/blocks/block.ts";
import { BlockBatch } from "../../../../../../lib/core/records/blocks/block_batch.ts";
import {
  noColumns,
  widerColumn,
} from "../../../../../../lib/connectors/shared/formats/parquet/column_choice.ts";
import { valueTypeOf } from "../../../../../../lib/connectors/shared/formats/parquet/column_types.ts";
import { widenedGroups } from "../../../../../../lib/connectors/shared/formats/parquet/field_widener.ts";
import { parquetFile } from "../../../../../../lib/connectors/shared/formats/parquet/file_builder.ts";
import { GrowingEncoder } from "../../../../../../lib/connectors/shared/formats/parquet/file_encoder.ts";
import {
  joinedFile,
  schemaBytes,
} from "../../../../../../lib/connectors/shared/formats/parquet/file_joiner.ts";
import {
  TooNarrow,
  widenedFiles,
} from "../../../../../../lib/connectors/shared/formats/parquet/file_widener.ts";
import { ByteWriter } from "../../../../../../lib/core/records/byte_writer.ts";
import { unknownType } from "../../../../../../lib/connectors/shared/column_types/data_type.ts";
import { binaryRowsOf } from "../../../../../fixtures/formats/binary_rows.ts";
import { drawnRow } from "../../../../../fixtures/formats/drawn_json.ts";
import { Chance } from "../../../../../simulation/chance.ts";
import { testSeeds } from "../../../../../fixtures/test_seed.ts";

const zstd = { compression: "zstd" } as const;

async function fileOf(
  texts: readonly string[],
  before = noColumns,
  style: { compression: "zstd" | "gzip" } = zstd,
) {
  const rows = new BlockBuilder();
  for (const text of texts) {
    rows.lines.text(text);
    rows.end(0);
  }
  const growth = {
    atSource: unknownType,
    reading: { infers: true },
    join: widerColumn,
  };
  const encoder = new GrowingEncoder(before, growth);
  const batch = BlockBatch.of(rows.take({ columns: [], keyStart: "" }));
  const bytes = (await encoder.blockFile(batch, () => style))!;
  return { bytes, type: encoder.type };
}

function inputOf(file: Uint8Array) {
  return {
    size: file.length,
    readAt: (at: number, length: number) => file.slice(at, at + length),
  };
}

async function contentOf(files: AsyncIterable<Uint8Array>, last: Uint8Array) {
  async function* all() {
    yield* files;
    yield last;
  }
  const out = new ByteWriter();
  for await (const piece of joinedFile(all())) out.raw(piece);
  return (await binaryRowsOf("parquet", out.written)).flat();
}

Deno.test("widenedGroups() gives the rows of widenedFiles()", async () => {
  const news = [
    '{"late":[{"a":1}]}',
    '{"first":1.5}',
    '{"user":{"new":1},"paid":"x","late":1}',
    '{"first":[],"tags":7}',
  ];
  for (const seed of testSeeds(24)) {
    const chance = new Chance(seed, "fields");
    const rows = Array.from(
      { length: 1 + seed % 24 },
      () => drawnRow(chance, 0),
    );
    const old = await fileOf(['{"first":1}', ...rows]);
    const style = seed % 3 ? zstd : { compression: "gzip" } as const;
    const { type, bytes } = await fileOf([news[seed % 4]!], old.type, style);
    const input = inputOf(
      seed % 5 ? old.bytes : await parquetFile(valueTypeOf(old.type), [], zstd),
    );
    const groups = () => widenedGroups(input, old.type, type, style);
    for await (const file of groups()) {
      assertEquals(schemaBytes(file), schemaBytes(bytes));
    }
    assertEquals(
      await contentOf(groups(), bytes),
      await contentOf(widenedFiles(input, type, style), bytes),
      `seed ${seed}`,
    );
  }
});

Deno.test("widenedGroups() names the whole type that a long integer needs", async () => {
  const old = await fileOf(['{"a":"x","n":9007199254740993}']);
  const { type } = await fileOf(['{"n":1.5}'], old.type),
    input = inputOf(old.bytes);
  const neededBy = async (files: AsyncIterable<Uint8Array>) =>
    (await assertRejects(() => Array.fromAsync(files), TooNarrow)).needed;
  assertEquals(
    await neededBy(widenedGroups(input, old.type, type, zstd)),
    await neededBy(widenedFiles(input, type, zstd)),
  );
});

Deno.test("widenedGroups() keeps the values of a name that begins with U+FEFF", async () => {
  const old = await fileOf(['{"\uFEFFa":1,"a":2,"\uFEFFb":3}']);
  const { type, bytes } = await fileOf([
    '{"\uFEFFa":1.5,"a":2.5,"\uFEFFb":3.5}',
  ], old.type);
  const groups = widenedGroups(inputOf(old.bytes), old.type, type, zstd);
  const [first] = await contentOf(groups, bytes);
  assertEquals(JSON.parse(`${first}`), { "\uFEFFa": 1, a: 2, "\uFEFFb": 3 });
});

Deno.test("a name from another writer keeps U+FEFF only beside its twin", async () => {
  const file = Buffer.from(
    (await fileOf(['{"\uFEFFa":1,"a":2,"\uFEFFb":3}'])).bytes,
  );
  file.write("?", file.lastIndexOf(writerName));
  const [first] = (await binaryRowsOf("parquet", new Uint8Array(file))).flat();
  assertEquals(JSON.parse(`${first}`), { "\uFEFFa": 1, a: 2, b: 3 });
});
