/**
 * The acceptance suite of the formats whose records have several lines. A position alone cannot resume
 * them, so these tests use the cursors of the `file` source.
 */
import { Buffer } from "node:buffer";
import { gzipSync } from "node:zlib";
import { assert, assertEquals, assertRejects } from "@std/assert";
import { seededRandom } from "../fixtures/seeded_random.ts";
import { fileSource } from "../../lib/connectors/file/definition.ts";
import { eventStartTest } from "../../lib/connectors/file/event_pattern.ts";
import {
  bookmarksOf,
  firstBookmark,
} from "../../lib/connectors/file/file_cursor.ts";
import { FilePass } from "../../lib/connectors/file/file_pass.ts";
import { DamagedFile } from "../../lib/connectors/shared/formats/format.ts";
import { outputRows } from "../../lib/connectors/shared/formats/limits.ts";
import { readWholeFile } from "../../lib/connectors/shared/formats/whole_file.ts";
import { zstdFrame } from "../../lib/connectors/shared/formats/zstd.ts";
import { recordsOf } from "../fixtures/drivers/batches.ts";
import {
  optionsOf,
  stageOf,
  textOf,
} from "../fixtures/drivers/direct_stage.ts";
import { cri, messages, time } from "../fixtures/formats/container_logs.ts";
import { testSeeds } from "../fixtures/test_seed.ts";

const lines = ["plain", "", "é 語 😀 ", '"a",b;\t\\', "\u2028", "{"];
const events = ["plain", "a\n é 語\n \t😀", "", '"b"\n \\', "{\n  }"];
const multiline = { next_line: "^\\s" };
const halves = (text: string): string[] =>
  [[...text].slice(0, 2), [...text].slice(2)].map((each) => each.join(""));
const docker = (log: string): string =>
  `${JSON.stringify({ log, stream: "stderr", time })}\n`;

const samples: Record<string, [object, string[], (text: string) => string]> = {
  "container of CRI": [{ format: "container" }, [...lines, "1\r2"], (text) => {
    const [start, end] = halves(text);
    return cri(`oP${start}`, `oF${end}`);
  }],
  "container of Docker": [
    { format: "container" },
    lines,
    (text) =>
      halves(text).map((each, at) => docker(each + "\n".repeat(at))).join(""),
  ],
  "text with multiline": [{ multiline }, events, (text) => `${text}\n`],
  "container with multiline": [
    { format: "container", multiline },
    events,
    (text) => cri(...text.split("\n").map((line) => `oF${line}`)),
  ],
};

const notes = { isOwed: true, modifiedMs: 0, changedMs: 0, summed: 0, sum: 0 };

interface Read {
  readonly text: string;
  readonly key: string;
  readonly line: string | undefined;
  readonly cursor: string;
}

/** Yields the records of each step. */
function readerOf(given: object) {
  const options = optionsOf(fileSource, { path: "a", ...given });
  const beginsEvent = options.multiline && eventStartTest(options.multiline);
  return async function* (
    bytes: Uint8Array,
    cursor = "",
    chunkBytes = Infinity,
  ): AsyncGenerator<Read[]> {
    const from = bookmarksOf(cursor, false).get("a") ?? firstBookmark("a");
    const pass = new FilePass(from, {
      path: "a",
      format: "text",
      options: { ...options, beginsEvent },
      folders: undefined,
      partition: 0,
      stage: stageOf(),
      plain: undefined,
      checksumOf: () => 0,
    });
    const readAt = (byte: number) => bytes.subarray(byte, byte + chunkBytes);
    for await (const _ of readWholeFile(pass.reader, readAt)) {
      yield pass.take("file:", notes).flatMap(recordsOf).map((
        { payload, id, metadata, cursor },
      ) => ({
        text: textOf(payload),
        key: textOf(id?.idempotencyKey),
        line: metadata!["line"],
        cursor,
      }));
    }
  };
}

for (const [name, [given, texts, write]] of Object.entries(samples)) {
  const steps = readerOf(given), bytes = Buffer.from(texts.map(write).join(""));
  const read = async (...how: Parameters<typeof steps>) =>
    (await Array.fromAsync(steps(...how))).flat();
  const textsOf = (records: readonly Read[]): string[] => {
    const payloads = records.map(({ text }) => text);
    return "format" in given ? messages(payloads) : payloads;
  };

  Deno.test(`format ${name} reads back what was written, in chunks of any size`, async () => {
    const all = await read(bytes);
    assertEquals(textsOf(all), texts);
    for (const size of [1, 2, 3, 7, 50]) {
      assertEquals(await read(bytes, "", size), all);
    }
  });

  Deno.test(`format ${name} resumes after any record, also in gzip and zstd`, async () => {
    const all = await read(bytes);
    for (const input of [bytes, gzipSync(bytes), zstdFrame(bytes)]) {
      for (let at = 0; at <= all.length; at++) {
        assertEquals(await read(input, all[at - 1]?.cursor), all.slice(at));
      }
    }
  });

  Deno.test(`format ${name} yields whole records only, if its gzip is cut at any byte`, async () => {
    const all = await read(bytes), compressed = gzipSync(bytes);
    for (let cut = 2; cut < compressed.length; cut++) {
      const records: Read[] = [];
      await assertRejects(async () => {
        for await (const more of steps(compressed.subarray(0, cut))) {
          records.push(...more);
        }
      }, DamagedFile);
      assertEquals(records, all.slice(0, records.length));
    }
  });

  Deno.test(`format ${name} refuses a binary file`, async () => {
    const random = seededRandom(1);
    const noise = Uint8Array.from({ length: 2_000 }, () => random() * 256);
    await assertRejects(() => read(noise), DamagedFile, "it is a binary file");
  });

  Deno.test(`format ${name} reads a large input in bounded steps`, async () => {
    const many = Array(outputRows + 10).fill("a");
    const input = Buffer.from(many.map(write).join(""));
    const all = await Array.fromAsync(steps(input));
    assert(all.every(({ length }) => length <= outputRows));
    assertEquals(textsOf(all.flat()), many);
  });

  Deno.test(`format ${name} reads damaged input alike in any chunks, and from any record on`, async () => {
    const seeds = Deno.args.includes("long") ? 1_000 : 20;
    const other = Buffer.from(cri("ePx", "eF y", "oP z"));
    for (const seed of testSeeds(seeds)) {
      const random = seededRandom(seed);
      const below = (end: number): number => Math.floor(random() * end);
      const pick = <T>(...items: T[]): T => items[below(items.length)]!;
      const at = bytes.indexOf(10, below(bytes.length)) + 1;
      const parts = [bytes.subarray(0, at), other, bytes.subarray(at)];
      const whole = Buffer.concat(parts);
      const input = whole.subarray(0, whole.length - pick(0, 0, below(40)));
      for (let n = 0; n < 4; n++) {
        // The first bytes say whether a file is binary or compressed.
        input[4 + below(input.length - 4)] = pick(10, 13, 32, 32 + below(224));
      }
      const all = await read(input);
      assertEquals(new Set(all.map(({ key }) => key)).size, all.length);
      for (let at = 0; at <= all.length; at++) {
        const rest = await read(input, all[at - 1]?.cursor, pick(7, 60, 500));
        assertEquals(rest, all.slice(at), `SEED ${seed}, after record ${at}`);
      }
    }
  });
}
