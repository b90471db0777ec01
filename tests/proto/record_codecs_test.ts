/**
 * Goal: a generated codec writes, reads and refuses exactly what the interpreter does, and agrees with
 * protobufjs. Method: seeded messages of each type, with invalid values, unknown fields and damaged bytes.
 */
import { assert, assertEquals, assertGreater } from "@std/assert";
import { ConveyorError } from "../../lib/base/errors.ts";
import { Codecs } from "../../proto/codec.ts";
import { type Field, Type } from "../../proto/declarations.ts";
import { type Message, unknownFields } from "../../proto/message_codec.ts";
import { parseContract } from "../../proto/proto_files.ts";
import { recordCodecs } from "../../proto/record_codecs.ts";
import { schema } from "../../proto/schema.ts";
import { recordCodec } from "../../proto/shared_codecs.ts";
import { WireError } from "../../proto/wire.ts";
import { seededRandom } from "../fixtures/seeded_random.ts";

const generated = new Codecs(recordCodecs), interpreted = new Codecs(new Map());
const contract = parseContract();

const scalars: Readonly<Record<string, readonly unknown[]>> = {
  bool: [false, true],
  bytes: [0, 1, 100, 127, 128].map((size) => new Uint8Array(size).fill(size)),
  double: [0, 1, 0.5, -1, 2 ** 53],
  int32: [0, 1, 3, 128, -1, 2 ** 31 - 1, -(2 ** 31)],
  int64: [0n, 1n, -1n, 2n ** 32n, 2n ** 63n - 1n, -(2n ** 63n)],
  string: [
    "",
    "a",
    "orders",
    "caf\xe9",
    "\x7f\x80",
    "😀",
    "x".repeat(48),
    "y".repeat(129),
  ],
  uint32: [0, 1, 127, 128, 2 ** 31, 2 ** 32 - 1],
  uint64: [0n, 1n, 2n ** 31n, 2n ** 53n + 1n, 2n ** 63n, 2n ** 64n - 1n],
};
const oddValues = [
  ...Object.values(scalars).flat(),
  ...[null, undefined, -0, 0.5, NaN, 2 ** 32, 2 ** 53, 2n ** 64n],
  ...["ACK_STATUS_ACCEPTED", "\ud800", new Date(0), [], [null], {}],
  ...[{ ["__proto__"]: "own" }, Object.create({ inherited: "a" })],
];
/** Field 15 with each wire type. */
const unknowns = [
  [120, 200, 1],
  [121, 1, 2, 3, 4, 5, 6, 7, 8],
  [122, 2, 255, 0],
  [123, 8, 1, 124],
  [125, 1, 2, 3, 4],
].map((bytes) => Uint8Array.from(bytes));

class Samples {
  readonly #random: () => number;
  /** The share of values that ignore the type of their field. */
  oddShare = 0;

  constructor(seed: number) {
    this.#random = seededRandom(seed);
  }

  message(type: Type): Message {
    const message: Message = {};
    const omitted = type.oneofs.flatMap((names) =>
      names.toSpliced(this.#below(names.length), 1)
    );
    for (const field of type.fields) {
      if (omitted.includes(field.name) && !this.#isOdd()) continue;
      if (this.#below(4) > 0) message[field.name] = this.#field(field);
    }
    // protobufjs cannot skip a group in a type without fields.
    const fitting = type.fields.length > 0 ? unknowns : unknowns.slice(0, 3);
    if (this.#below(4) === 0) message[unknownFields] = [this.#pick(fitting)];
    return message;
  }

  damaged(bytes: Uint8Array): Uint8Array {
    const at = this.#below(bytes.length), all = [...bytes];
    return Uint8Array.from(this.#pick([
      all.slice(0, at),
      all.toSpliced(at, 1),
      all.toSpliced(at, 0, this.#below(256)),
      all.toSpliced(at, 1, all[at]! ^ 1 << this.#below(8)),
    ]));
  }

  #field(field: Field): unknown {
    if (this.#isOdd()) return this.#pick(oddValues);
    if (!field.repeated && !field.keyType) return this.#value(field);
    const values = Array.from(
      { length: this.#below(3) },
      () => this.#value(field),
    );
    if (field.repeated) return values;
    return Object.fromEntries(
      values.map((value) => [this.#pick(scalars.string!), value]),
    );
  }

  #value({ resolvedType, type }: Field): unknown {
    if (this.#isOdd()) return this.#pick(oddValues);
    if (resolvedType instanceof Type) return this.message(resolvedType);
    return this.#pick(scalars[resolvedType ? "int32" : type]!);
  }

  #isOdd(): boolean {
    return this.#random() < this.oddShare;
  }

  #below(limit: number): number {
    return Math.floor(this.#random() * limit);
  }

  #pick<T>(from: readonly T[]): T {
    return from[this.#below(from.length)]!;
  }
}

function forEachSample(check: (type: Type, samples: Samples) => void): void {
  let seed = 0;
  for (const name of recordCodecs.keys()) {
    for (let i = 0; i < 30; i++) {
      try {
        check(schema.lookupType(name), new Samples(++seed));
      } catch (cause) {
        throw new Error(`${name} fails with seed ${seed}`, { cause });
      }
    }
  }
}

/** The result that both kinds of codec give, or the text of their refusal. */
function agreed<T>(use: (codecs: Codecs) => T): T | string {
  const [actual, expected] = [generated, interpreted].map((codecs) => {
    try {
      return use(codecs);
    } catch (error) {
      if (error instanceof ConveyorError || error instanceof WireError) {
        return error.message;
      }
      throw error;
    }
  });
  assertEquals(actual, expected);
  return actual!;
}

function encoded(type: Type, message: object): Uint8Array {
  const bytes = agreed((codecs) => codecs.of(type).encode(message as never));
  assert(bytes instanceof Uint8Array);
  return bytes;
}

/** The known fields of a message of either library, with 64-bit integers and bytes as text. */
function known(type: Type, message: Message): unknown[] {
  return type.fields.map(({ name, resolvedType, repeated, keyType }) => {
    const plain = (value: unknown): unknown => {
      if (value === undefined || value === null) return null;
      if (resolvedType instanceof Type) {
        return known(resolvedType, value as Message);
      }
      return value instanceof Uint8Array ? value.join() : String(value);
    };
    if (type.field(name)!.oneof && !Object.hasOwn(message, name)) return null;
    if (!repeated && !keyType) return plain(message[name]);
    return Object.entries(message[name]!).map((
      [key, value],
    ) => [key, plain(value)]);
  });
}

/** Returns false if the codecs refuse the bytes. */
function readsAlike(type: Type, bytes: Uint8Array): boolean {
  const ours = agreed((codecs) => codecs.of(type).decode(bytes));
  if (typeof ours === "string") return false;
  const other = contract.lookupType(type.fullName),
    theirs = other.decode(bytes);
  assertEquals(known(type, ours), known(type, theirs as unknown as Message));
  const back = generated.of(type).decode(other.encode(theirs).finish());
  assertEquals(known(type, back), known(type, ours));
  return true;
}

Deno.test("recordCodecs agree with protobufjs, and keep unknown fields", () => {
  forEachSample((type, samples) => {
    const bytes = encoded(type, samples.message(type));
    assert(readsAlike(type, bytes));
    assertEquals(encoded(type, generated.of(type).decode(bytes)), bytes);
  });
});

Deno.test("recordCodecs merge two messages, and keep the last field of a oneof", () => {
  forEachSample((type, samples) => {
    const next = () => encoded(type, samples.message(type));
    assert(readsAlike(type, Uint8Array.of(...next(), ...next())));
  });
});

Deno.test("recordCodecs refuse damaged bytes, or read the same as protobufjs", () => {
  const counts = { read: 0, refused: 0 };
  forEachSample((type, samples) => {
    const bytes = samples.damaged(encoded(type, samples.message(type)));
    counts[readsAlike(type, bytes) ? "read" : "refused"]++;
  });
  assertGreater(Math.min(counts.read, counts.refused), 200);
});

Deno.test("recordCodecs refuse an invalid value with the words of the interpreter", () => {
  let refused = 0;
  const encode = (type: Type, message: Message): void => {
    const result = agreed((codecs) => codecs.of(type).encode(message as never));
    if (typeof result === "string") refused++;
  };
  forEachSample((type, samples) => {
    samples.oddShare = 0.1;
    encode(type, samples.message(type));
  });
  assertGreater(refused, 200);
  for (
    const name of [
      "conveyor.common.RecordId",
      "conveyor.lookup.LookupResponse",
      "google.protobuf.Timestamp",
    ]
  ) {
    const type = schema.lookupType(name);
    for (const field of type.fields) {
      for (const value of oddValues) encode(type, { [field.name]: value });
    }
  }
});

Deno.test("recordCodecs keep earlier results whole, whatever the size of the next message", () => {
  const keys = [5, 20_000, 5, 200, 3_000_000, 1_000, 1_100, 0]
    .map((size, at) => new Uint8Array(size).fill(at + 1));
  const all = keys.map((idempotencyKey) =>
    recordCodec.encode({ id: { idempotencyKey } })
  );
  assertEquals(
    all.map((bytes) => recordCodec.decode(bytes).id!.idempotencyKey.toHex()),
    keys.map((key) => key.toHex()),
  );
});

Deno.test("recordCodecs let a getter encode another message", () => {
  const outer = recordCodec.decode(recordCodec.encode({
    recordType: "outer",
    get payload() {
      return recordCodec.encode({ recordType: "inner" });
    },
  }));
  assertEquals(outer.recordType, "outer");
  assertEquals(recordCodec.decode(outer.payload).recordType, "inner");
});
