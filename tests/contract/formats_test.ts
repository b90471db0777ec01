/**
 * The acceptance suite of the formats. Each format gives back what it wrote, wherever its input is
 * cut, and from any position that it has reported. A new format needs an entry in `samples`.
 */
import { Buffer } from "node:buffer";
import { gzipSync } from "node:zlib";
import { zstdFrame } from "../../lib/connectors/shared/formats/zstd.ts";
import { assert, assertEquals, assertRejects } from "@std/assert";
import { seededRandom } from "../fixtures/seeded_random.ts";
import { ByteWriter } from "../../lib/core/records/byte_writer.ts";
import {
  DamagedFile,
  type ReadFormat,
  readFormats,
  type WriteOptions,
} from "../../lib/connectors/shared/formats/format.ts";
import { outputRows } from "../../lib/connectors/shared/formats/limits.ts";
import {
  type Row,
  RowList,
} from "../../lib/connectors/shared/formats/row_list.ts";
import { RowReader } from "../../lib/connectors/shared/formats/row_reader.ts";
import { rowWriter } from "../../lib/connectors/shared/formats/row_writer.ts";
import { readWholeFile } from "../../lib/connectors/shared/formats/whole_file.ts";
import { batchOf } from "../fixtures/drivers/batches.ts";
import { rowsOf, shown } from "../fixtures/formats/rows.ts";
import { testSeeds } from "../fixtures/test_seed.ts";

interface Sample {
  /** Payloads that the format keeps byte for byte. */
  readonly payloads: readonly string[];
  readonly options?: Partial<WriteOptions>;
}

const lines = ["plain", "", " é 語 😀 ", '"a",b;\t\\', "\0\u2028", "=007"];
const texts = [...lines, "a\r\n\nb\r"];

const samples: Record<ReadFormat, Sample> = {
  json: {
    payloads: [
      ...texts.map((text) => JSON.stringify({ text, in: [{ "]}": [] }] })),
      '[12345678901234567890,1.10,-0,1e999,"\\ud800"]',
    ],
  },
  tsv: {
    payloads: texts.map((text, n) =>
      JSON.stringify({ n: `${n}`, 'é,"': text })
    ),
    options: { columns: ["n", 'é,"'] },
  },
  text: { payloads: lines },
  jsonl: {
    payloads: [
      ...texts.map((text) => JSON.stringify({ text })),
      '[12345678901234567890, 1.10,-0,1e999,"\\ud800"]',
      "null",
    ],
  },
  csv: {
    payloads: texts.map((text, n) =>
      JSON.stringify({ n: `${n}`, 'é,"': text })
    ),
    options: { columns: ["n", 'é,"'] },
  },
};

function written(
  format: ReadFormat,
  payloads: readonly string[],
  given: Partial<WriteOptions> = {},
): Uint8Array {
  // No sink writes `json`.
  if (format === "json") {
    const mark = given.encoding === "utf-8-bom" ? "\ufeff" : "";
    const indented = payloads.map((text) => text.replace(/^./, "$&\n  "));
    return Buffer.from(`${mark}[\n ${indented.join(",\r\n ")}\n]\n`);
  }
  const { head, row } = rowWriter(format, {
    encoding: "utf-8",
    escape_formulas: false,
    ...samples[format].options,
    ...given,
  });
  const batch = batchOf(
    payloads.map((text) => ({ payload: Buffer.from(text) })),
  );
  const out = new ByteWriter().raw(head);
  for (let i = 0; i < batch.count; i++) row(batch, i, out);
  return out.written;
}

/** Yields the rows of each step. The first byte arrives alone. */
async function* stepsOf(
  format: ReadFormat,
  bytes: Uint8Array,
  after?: Row,
): AsyncGenerator<readonly Row[]> {
  const rows = new RowList();
  const steps = readWholeFile(
    new RowReader(format, { skip_lines: 0 }, rows, after?.end),
    (byte) => byte === 0 ? bytes.subarray(0, 1) : bytes.subarray(byte),
  );
  for await (const _ of steps) yield rows.take();
}

/** Makes the reader pause after each line. */
class FullList extends RowList {
  override get isFull(): boolean {
    return true;
  }
}

Deno.test("formats: each format is in the acceptance suite", () => {
  assertEquals(Object.keys(samples).sort(), readFormats.toSorted());
});

for (const format of readFormats) {
  const { payloads } = samples[format];
  const bytes = written(format, payloads);
  const all = rowsOf(format, bytes);

  Deno.test(`format ${format} reads back what it wrote`, () => {
    assertEquals(all.map(shown), payloads);
    const other = written(format, payloads, {
      encoding: "utf-8-bom",
      delimiter: "\t",
    });
    assertEquals(rowsOf(format, other).map(shown), payloads);
  });

  Deno.test(`format ${format} yields whole rows only, if its input is cut at any byte`, () => {
    for (let cut = 0; cut <= bytes.length; cut++) {
      const rows = new RowList();
      const reader = new RowReader(format, { skip_lines: 0 }, rows);
      reader.push(bytes.subarray(0, cut));
      assertEquals(rows.take(), all.filter(({ end }) => end.byte <= cut));
      reader.push(bytes.subarray(cut));
      assertEquals(rows.take(), all.filter(({ end }) => end.byte > cut));
    }
  });

  Deno.test(`format ${format} resumes after any row, also in gzip and zstd`, async () => {
    for (const input of [bytes, gzipSync(bytes), zstdFrame(bytes)]) {
      for (let at = 0; at <= all.length; at++) {
        const steps = await Array.fromAsync(
          stepsOf(format, input, all[at - 1]),
        );
        assertEquals(steps.flat(), all.slice(at));
      }
    }
  });

  Deno.test(`format ${format} reports gzip that is cut at any byte`, async () => {
    const compressed = gzipSync(bytes);
    for (let cut = 2; cut < compressed.length; cut++) {
      const rows: Row[] = [];
      await assertRejects(async () => {
        for await (const more of stepsOf(format, compressed.subarray(0, cut))) {
          rows.push(...more);
        }
      }, DamagedFile);
      assertEquals(rows, all.slice(0, rows.length));
    }
  });

  Deno.test(`format ${format} refuses a binary file, also in gzip`, async () => {
    const random = seededRandom(1);
    const noise = Uint8Array.from({ length: 2_000 }, () => random() * 256);
    const utf32 = Uint8Array.of(0xff, 0xfe, 0, 0, 0x31, 0, 0, 0);
    for (const input of [noise, utf32, Buffer.from("PK\x03\x04a\nb\n")]) {
      for (const file of [input, gzipSync(input), zstdFrame(input)]) {
        await assertRejects(
          () => stepsOf(format, file).next(),
          DamagedFile,
          "it is a binary file",
        );
      }
    }
  });

  Deno.test(`format ${format} reads a large input in bounded steps`, async () => {
    const many = Array(outputRows / 2).fill(payloads).flat();
    const steps = await Array.fromAsync(stepsOf(format, written(format, many)));
    assert(steps.every(({ length }) => length <= outputRows));
    assertEquals(steps.flat().map(shown), many);
  });

  Deno.test(`format ${format} reads damaged input alike in any chunks, and from any row on`, () => {
    const pieces = [...'1é\u0a0d😀,," \n\n\r\t{}[]'];
    for (const seed of testSeeds(100)) {
      const random = seededRandom(seed);
      const below = (end: number): number => Math.floor(random() * end);
      const pick = <T>(items: readonly T[]): T => items[below(items.length)]!;
      const noise = Array.from({ length: 40 }, () => pick(pieces)).join("");
      const input = pick([
        Buffer.from(bytes),
        Buffer.from(`${pick(["", "a,b\n"])}${noise}`),
        Buffer.from(`\ufeff${pick(["", "a,b\n"])}${noise}`, "utf16le"),
      ]);
      input[below(input.length)] = below(256);
      const options = { skip_lines: pick([0, 0, 2]) };
      const expected = rowsOf(format, input, options);
      for (let at = 0; at <= expected.length; at++) {
        const rows = rowsOf(format, input, options, {
          from: expected[at - 1]?.end,
          chunkBytes: pick([1, 3, 7, 500]),
          rows: pick([new RowList(), new FullList()]),
        });
        assertEquals(rows, expected.slice(at), `SEED ${seed}`);
      }
    }
  });
}
