/**
 * The acceptance suite of the formats that have a schema: for messages, and for binary files. Each
 * gives back what it wrote. Damaged input gives a clear error or valid JSON, and never another error.
 */
import { Buffer, isUtf8 } from "node:buffer";
import { assert, assertEquals, assertThrows } from "@std/assert";
import type { Random } from "../../lib/base/random.ts";
import { seededRandom } from "../fixtures/seeded_random.ts";
import { ByteWriter } from "../../lib/core/records/byte_writer.ts";
import {
  binaryFormat,
  type BinaryName,
  binaryNameOf,
  binaryNames,
} from "../../lib/connectors/shared/formats/binary_format.ts";
import { DamagedFile } from "../../lib/connectors/shared/formats/format.ts";
import {
  outputRows,
  valueDepthMax,
} from "../../lib/connectors/shared/formats/limits.ts";
import { schemaTypes } from "../../lib/connectors/shared/formats/message_codec.ts";
import {
  InvalidSchema,
  Misfit,
} from "../../lib/connectors/shared/formats/misfit.ts";
import { batchOf } from "../fixtures/drivers/batches.ts";
import { binaryRowsOf } from "../fixtures/formats/binary_rows.ts";
import {
  codecOf,
  type SchemaSample,
  schemaSamples,
} from "../fixtures/formats/schema_samples.ts";
import { testSeeds } from "../fixtures/test_seed.ts";

/** `-- long` tries many more seeds. */
const rounds = Deno.args.includes("long") ? 4_000 : 40;

function damaged(bytes: Uint8Array, random: Random): Buffer {
  const below = (end: number): number => Math.floor(random() * end);
  const list = [...bytes];
  for (let count = 1 + below(3); count > 0; count--) {
    const added = [[below(256)], [], Array(below(12)).fill(255)][below(3)]!;
    list.splice(below(list.length), below(3), ...added);
  }
  return Buffer.from(list);
}

for (const type of schemaTypes) {
  const { schema, choice: { message }, payloads } = schemaSamples[type];
  const codec = await codecOf(schema, { isFramed: true, message });
  const messages = payloads.map(codec.encode);

  Deno.test(`schema ${type} reads back what it wrote`, () => {
    assertEquals(messages.map(codec.decode), payloads);
  });

  Deno.test(`schema ${type} refuses a field that it does not have`, () => {
    const json = payloads[1]!.replace("{", '{"more":1,');
    assertThrows(() => codec.encode(json), Misfit, '"more"');
  });

  Deno.test(`schema ${type} refuses a value that is too deep`, () => {
    const start = payloads[1]!.replace(/(,"next":null)?}$/, ',"next":');
    const nested = (depth: number) =>
      start.repeat(depth) + payloads[1] + "}".repeat(depth);
    const deepest = nested(valueDepthMax - 2);
    assertEquals(codec.decode(codec.encode(deepest)), deepest);
    for (const depth of [valueDepthMax, 5_000]) {
      assertThrows(
        () => codec.encode(nested(depth)),
        Misfit,
        "deeper than 100",
      );
    }
  });

  Deno.test(`schema ${type} reports a message that is cut at any byte`, () => {
    const whole = JSON.parse(payloads[0]!);
    for (let cut = 0; cut < messages[0]!.length; cut++) {
      let json: string;
      try {
        json = codec.decode(messages[0]!.subarray(0, cut));
      } catch (error) {
        assert(error instanceof Misfit, `${error}`);
        continue;
      }
      // Protobuf has no end mark, so whole fields at the end can be missing.
      assertEquals(type, "protobuf");
      for (const [name, value] of Object.entries(JSON.parse(json))) {
        if (/^(0|null|""|"NEW"|\[\]|\{\})$/.test(JSON.stringify(value))) {
          continue;
        }
        assertEquals(value, whole[name]);
      }
    }
  });

  Deno.test(`schema ${type} gives an error or JSON for a damaged message or payload`, () => {
    for (const seed of testSeeds(5 * rounds)) {
      const random = seededRandom(seed);
      for (
        const step of [
          () => JSON.parse(codec.decode(damaged(messages[seed % 2]!, random))),
          () => {
            const json = damaged(Buffer.from(payloads[seed % 2]!), random);
            const bytes = codec.encode(isUtf8(json) ? `${json}` : payloads[0]!);
            try {
              JSON.parse(codec.decode(bytes));
            } catch (cause) {
              throw new Error("it cannot read what it wrote", { cause });
            }
          },
        ]
      ) {
        try {
          step();
        } catch (error) {
          const isClear = error instanceof Misfit ||
            /must be JSON/.test(`${error}`);
          assert(isClear, `SEED ${seed}: ${error}`);
        }
      }
    }
  });

  Deno.test(`schema ${type} gives an error or a codec for a damaged schema`, async () => {
    for (const seed of testSeeds(rounds / 2)) {
      const text = `${damaged(Buffer.from(schema.text), seededRandom(seed))}`;
      try {
        const other = await codecOf({ ...schema, text }, { isFramed: true });
        JSON.parse(other.decode(messages[0]!));
      } catch (error) {
        const isClear = error instanceof InvalidSchema ||
          error instanceof Misfit;
        assert(isClear, `SEED ${seed}: ${error}`);
      }
    }
  });
}

const fileSamples: Record<BinaryName, SchemaSample> = {
  avro: schemaSamples.avro,
  parquet: schemaSamples.avro,
};

for (const name of binaryNames) {
  const { schema, payloads } = fileSamples[name];
  const format = await binaryFormat(name), writer = format.writer(schema);
  const written = (texts: readonly string[]): Promise<Uint8Array> => {
    const batch = batchOf(
      texts.map((text) => ({ payload: Buffer.from(text) })),
    );
    return writer.file(texts.map((_, i) => {
      const out = new ByteWriter();
      writer.row(batch, i, out);
      return out.written;
    }));
  };
  const file = await written(payloads);

  Deno.test(`format ${name} is known by its first bytes, and reads back what it wrote`, async () => {
    assertEquals(binaryNameOf(file, "any", {}), name);
    assertEquals((await binaryRowsOf(name, file)).flat(), [...payloads]);
    assertEquals((await binaryRowsOf(name, await written([]))).flat(), []);
  });

  Deno.test(`format ${name} reads a large file in bounded steps, and resumes after any row`, async () => {
    const many = Array(outputRows + 200).fill(payloads).flat();
    const large = await written(many);
    for (const skipped of [0, 4_001, many.length - 1, many.length]) {
      const steps = await binaryRowsOf(name, large, skipped);
      assert(steps.every(({ length }) => length <= outputRows));
      assertEquals(steps.flat().join(), many.slice(skipped).join());
    }
  });

  Deno.test(`format ${name} reports a file that is cut at any byte`, async () => {
    // Without an end mark, a file that has only its header is a file without rows.
    const { length: headerEnd } = await written([]);
    for (let cut = 1; cut < file.length; cut++) {
      const rows = (await binaryRowsOf(name, file.subarray(0, cut))).flat();
      if (cut === headerEnd && rows.length === 0) continue;
      assert(rows.pop() instanceof DamagedFile, `cut at ${cut}`);
      assertEquals(rows, payloads.slice(0, rows.length));
    }
  });

  Deno.test(`format ${name} gives an error or all its rows for a damaged file`, async () => {
    for (const seed of testSeeds(4 * rounds)) {
      const input = damaged(file, seededRandom(seed));
      const rows = (await binaryRowsOf(name, input)).flat();
      const texts = rows.filter((row) => typeof row === "string");
      for (const text of texts) JSON.parse(text);
      assert(
        texts.length < rows.length || rows.length === payloads.length,
        `SEED ${seed}`,
      );
    }
  });
}
