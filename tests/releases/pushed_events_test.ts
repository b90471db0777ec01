/** A Push request gives the same batch, or the same error, as in the ninth release. */
import { Buffer } from "node:buffer";
import { assert, assertEquals } from "@std/assert";
import type { ConveyorError } from "../../lib/base/errors.ts";
import type { Random } from "../../lib/base/random.ts";
import { batchOfEvents } from "../../lib/router/events/event_batch.ts";
import { readEvents } from "../../lib/router/events/event_request.ts";
import { WireWriter } from "../../proto/wire_writer.ts";
import { packageOf } from "../fixtures/releases/released_source.ts";
import { seededRandom } from "../fixtures/seeded_random.ts";
import { testSeeds } from "../fixtures/test_seed.ts";

const uuids = /[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}/g;
const texts = ["a", "order.paid", "größe 😀", "\ufeffb", "\0", "__proto__"];
const partition = 0xf000_0001;
/** The varints of some numbers grow within a batch. */
const firsts = [1, 127, 2 ** 28 - 1, 2 ** 35 - 1, 2 ** 49 - 2, 1.8e15];

/** Writes requests as libraries do, but with a rare oddity in each place. */
class Requests {
  readonly #random: Random;

  constructor(seed: number) {
    this.#random = seededRandom(seed);
  }

  next(): Uint8Array {
    const bytes = this.#message([
      this.#field(1, this.#text()),
      ...this.#some(3, () => this.#field(2, this.#event())),
    ]);
    if (this.#below(8) === 0) {
      bytes[this.#below(bytes.length)] = this.#below(256);
    }
    return this.#isOdd() ? bytes.subarray(0, this.#below(bytes.length)) : bytes;
  }

  #event(): Uint8Array {
    const text = (number: number) =>
      this.#some(1, () => this.#field(number, this.#text()));
    const payload = text(4);
    return this.#message([
      ...[1, 2, 3].flatMap(text),
      ...payload,
      ...this.#some(
        this.#isOdd() ? 40 : 2,
        () => this.#field(5, this.#entry()),
      ),
      ...this.#some(1, () => this.#field(6, this.#time())),
      ...payload.length === 0 || this.#isOdd() ? text(7) : [],
    ]);
  }

  #entry(): Uint8Array {
    return this.#message([1, 2].map((n) => this.#field(n, this.#text())));
  }

  #time(): Uint8Array {
    return this.#message([0x08, 0x10].map((tag) => {
      const value = this.#pick(
        this.#isOdd() ? [0, -1, 2 ** 31, 2 ** 32] : [5, 1.7e9],
      );
      return Buffer.concat([this.#varint(tag), this.#varint(value)]);
    }));
  }

  #text(): Uint8Array {
    if (this.#isOdd()) {
      return Buffer.from(this.#pick(["", "7", "x".repeat(17_000)]));
    }
    if (this.#isOdd()) {
      return Buffer.from(this.#pick(["ff", "61eda080", "c080"]), "hex");
    }
    return Buffer.from(
      this.#below(2) ? this.#pick(texts) : "y".repeat(this.#below(200)),
    );
  }

  #message(fields: Uint8Array[]): Uint8Array {
    const place = () => this.#below(fields.length + 1);
    if (this.#isOdd()) fields.reverse();
    if (this.#isOdd()) fields.splice(place(), 1);
    if (this.#isOdd()) {
      fields.splice(place(), 0, this.#field(1 + this.#below(9), this.#text()));
    }
    if (this.#isOdd()) {
      fields.splice(place(), 0, Uint8Array.of(8 + 8 * this.#below(9), 1));
    }
    return new Uint8Array(Buffer.concat(fields));
  }

  #field(number: number, value: Uint8Array): Uint8Array {
    const tag = this.#varint(number << 3 | 2);
    return Buffer.concat([tag, this.#varint(value.length), value]);
  }

  #varint(value: number): Uint8Array {
    const bytes = new WireWriter().int64(value).finish();
    return this.#isOdd()
      ? Uint8Array.of(...bytes.map((byte) => byte | 128), 0)
      : bytes;
  }

  #some<T>(max: number, make: () => T): T[] {
    return Array.from({ length: this.#below(max + 1) }, make);
  }

  #pick<T>(values: readonly T[]): T {
    return values[this.#below(values.length)]!;
  }

  #isOdd(): boolean {
    return this.#below(100) === 0;
  }

  #below(end: number): number {
    return Math.floor(this.#random() * end);
  }
}

/** The batch without its random keys, or the error. */
function outcomeOf(make: () => { bytes: Uint8Array }): object {
  try {
    const batch = make();
    const text = Buffer.from(batch.bytes).toString("latin1");
    return { ...batch, bytes: text.replaceAll(uuids, "UUID") };
  } catch (error) {
    const { code, message, details } = error as ConveyorError;
    return { code, message, details };
  }
}

Deno.test("pushed events give the bytes and errors of the ninth release", async () => {
  const old = await import(
    `${await packageOf("dbc4ea43")}/lib/router/events/event_request.ts`
  );
  const counts = { copied: 0, rewritten: 0, refused: 0 };
  for (const seed of testSeeds(5_000)) {
    const message = new Requests(seed).next();
    const first = firsts[seed % firsts.length]!;
    const found = outcomeOf(() => {
      const request = readEvents(message);
      counts[request.canonical === message ? "copied" : "rewritten"]++;
      return batchOfEvents(request, partition, first);
    });
    if ("code" in found) counts.refused++;
    const expected = outcomeOf(() =>
      old.batchOfEvents(old.readEvents(message), partition, BigInt(first))
    );
    assertEquals(found, expected, `seed ${seed}`);
  }
  assert(Math.min(...Object.values(counts)) > 400, JSON.stringify(counts));
});
