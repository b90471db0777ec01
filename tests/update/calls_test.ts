/** Calls of lookups and sinks give the same bytes, failures and idempotency keys as in the last release. */
import { assert, assertEquals } from "@std/assert";
import { type Random, shuffled } from "../../lib/base/random.ts";
import { LaneBatch } from "../../lib/core/flow/calls/lane_batch.ts";
import { LookupCache } from "../../lib/core/flow/calls/lookup_cache.ts";
import { LookupCall } from "../../lib/core/flow/calls/lookup_call.ts";
import { SinkCall } from "../../lib/core/flow/calls/sink_call.ts";
import { RecordBuffer } from "../../lib/core/flow/record_buffer.ts";
import { Views } from "../../lib/core/flow/views.ts";
import type { LookupStage, SinkStage } from "../../lib/core/topology/types.ts";
import { WireWriter } from "../../proto/wire_writer.ts";
import { through } from "../fixtures/flow/flow_pipelines.ts";
import { Releases } from "../fixtures/flow/record_buffers.ts";
import { readRequest } from "../fixtures/flow/world_services.ts";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import {
  lastRelease,
  packageOf,
  releaseMissing,
} from "../fixtures/releases/released_source.ts";
import { seededRandom } from "../fixtures/seeded_random.ts";
import { testSeeds } from "../fixtures/test_seed.ts";
import {
  type Fields,
  recordMessage,
} from "../fixtures/wire/record_messages.ts";

const present = {
  LaneBatch,
  LookupCache,
  LookupCall,
  SinkCall,
  RecordBuffer,
  Views,
};
type Version = typeof present;

const missing = await releaseMissing(lastRelease);
const { stages } = through("lookup");
const texts = [
  "",
  "a",
  "é",
  '["a"]',
  "Łódź",
  "\ufeffa",
  "x".repeat(127),
  "я".repeat(300),
];
const goodBytes = texts.map((text) => new TextEncoder().encode(text));
const anyBytes = [...goodBytes, Uint8Array.of(0xe9), Uint8Array.of(0, 0xff)];

async function loadRelease(): Promise<Version> {
  const folder = `${await packageOf(lastRelease)}lib/core/flow`;
  const modules = await Promise.all([
    "calls/lane_batch",
    "calls/lookup_cache",
    "calls/lookup_call",
    "calls/sink_call",
    "record_buffer",
    "views",
  ].map((name) => import(`file://${folder}/${name}.ts`)));
  return Object.assign({}, ...modules);
}

/** Draws the same input for each version. */
class Draw {
  readonly #random: Random;

  constructor(seed: number) {
    this.#random = seededRandom(seed);
  }

  below(end: number): number {
    return Math.floor(this.#random() * end);
  }

  of<const T>(items: readonly T[]): T {
    return items[this.below(items.length)]!;
  }

  /** Records from several buffers, and most of their positions. */
  batch(version: Version, views: Views): [LaneBatch, Uint32Array] {
    const batch = new version.LaneBatch();
    for (let left = this.of([1, 3]); left > 0; left--) {
      const slots = new Uint32Array(1 + this.below(12)).map(() =>
        this.below(999)
      );
      const out = new WireWriter();
      slots.forEach(() => this.#writeRecord(out));
      const view = views.records.take().reset(out.finish()).addBatch();
      if (this.below(2)) view.tail = Uint8Array.of(0x3a, 2, 0x08, 1);
      const lineages = Float64Array.from(
        slots,
        () => this.below(2 ** 21) * 2 ** 32 + this.below(2 ** 32),
      );
      const lineage = this.of([0, lineages[0]!, lineages]);
      batch.addBuffer(
        new version.RecordBuffer(new Releases(), view, slots, lineage),
      );
      batch.addRange("all", 0, slots.length);
    }
    const all = new Uint32Array(batch.count).map((_, at) => at);
    return [batch, all.filter((at) => at === 0 || this.below(9) > 0)];
  }

  /** A lookup's answer. Its results may be shuffled, repeated or missing. */
  answer(request: Uint8Array): Uint8Array {
    const ids = readRequest("lookup", request).records.map(({ id }) => id);
    const unruly = shuffled([...ids.slice(1), this.of(ids)], this.#random);
    const out = new WireWriter();
    for (const id of this.of([ids, unruly])) {
      out.uint32(0x12).fork().raw(recordMessage.encode({ id }));
      out.uint32(0x10).uint32(this.of([1, 1, 1, 1, 1, 2, 2, 3, 4]));
      for (let left = this.below(4); left > 0; left--) this.#writeEntry(out);
      out.ldelim();
    }
    return out.finish();
  }

  #writeEntry(out: WireWriter): void {
    out.uint32(0x1a).fork();
    for (const field of this.of([[1, 2], [1, 2], [1], [2], [2, 1, 9, 2]])) {
      out.uint32(field << 3 | 2);
      out.bytes(this.of(field === 1 ? goodBytes : anyBytes));
    }
    out.ldelim();
  }

  /** Some records have two ids, or the id behind other fields. */
  #writeRecord(out: WireWriter): void {
    const content = {
      recordType: this.of(texts),
      key: this.of(anyBytes),
      payload: this.of(anyBytes),
      metadata: { a: this.of(texts), [this.of(["б", "key"])]: this.of(texts) },
    };
    const parts = this.of([
      [this.#id(), content],
      [content, this.#id()],
      [this.#id(), content, this.#id()],
    ]);
    out.uint32(0x12).fork();
    for (const part of parts) out.raw(recordMessage.encode(part));
    out.ldelim();
  }

  #id(): Fields {
    return {
      id: {
        sourceId: this.of(texts),
        partition: this.of([0, 300, 2 ** 32 - 1]),
        sequenceNumber: this.of([1, this.below(2 ** 40), 2n ** 64n - 1n]),
        ...this.below(2) > 0 && { idempotencyKey: this.of(anyBytes) },
      },
    };
  }
}

function* lookups(version: Version, draw: Draw): Iterable<unknown> {
  const stage = stages[1] as LookupStage;
  const views = new version.Views();
  const cache = draw.of([
    undefined,
    new version.LookupCache(4, 3),
    new version.LookupCache(99, 3),
  ]);
  const keyFields = draw.of([["a"], ["key"], ["record_type"], ["a", "б"]]);
  const onMiss = draw.of(["pass_through", "drop", "error"]);
  for (let nowMs = 0; nowMs < 6; nowMs++) {
    const outputPrefix = draw.of([...texts, "\ud800"]);
    const lookup = { ...stage.lookup, keyFields, onMiss, outputPrefix };
    const [batch, positions] = draw.batch(version, views);
    const call = new version.LookupCall(
      { ...stage, lookup },
      7,
      views,
      cache,
      batch,
      positions,
    );
    const request = call.encode("", nowMs);
    const { outputs, dropped, missed } = call.decode(
      request && draw.answer(request),
      nowMs,
    );
    yield {
      request: request?.toHex(),
      records: outputs?.view.bytes.toHex(),
      slots: outputs?.slots,
      lineage: outputs?.lineage,
      statuses: batch.statuses.slice(0, batch.count),
      failures: [...batch.failures],
      dropped,
      missed,
    };
  }
}

function* writes(version: Version, draw: Draw): Iterable<unknown> {
  const views = new version.Views();
  const unused = () => Promise.reject(new Error("not called"));
  const port = { call: unused, incarnation: 1 };
  for (const extendsKeys of [false, true]) {
    yield new version.SinkCall(
      { ...stages[2] as SinkStage, extendsKeys },
      draw.below(2 ** 32) | 0,
      views,
      // The keys of a producer with `replays` have no checksum.
      { checksumOf: () => 0 },
      ...draw.batch(version, views),
      { id: "archive", port, exactlyOnce: true },
    ).encode("batch").toHex();
  }
}

for (const play of [lookups, writes]) {
  testOrSkip(
    missing,
    `drawn ${play.name} give the results of the last release`,
    async () => {
      const released = await loadRelease();
      assert(released.SinkCall !== SinkCall);
      for (const seed of testSeeds(60)) {
        assertEquals(
          [...play(present, new Draw(seed))],
          [...play(released, new Draw(seed))],
          `SEED=${seed}`,
        );
      }
    },
  );
}
