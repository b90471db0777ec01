/**
 * Goal: for any header block the decoder throws HpackError, or reads the same fields as a decoder without
 * limits. It keeps to its limits, and reads the same fields again after encoding. Method: blocks of random
 * headers, most of them mutated, on connections that last until their first error.
 *
 * `deno task fuzz headers --inputs 1000000 --seed 1` runs it at length.
 */
import { parseArgs } from "@std/cli";
import { systemRandom } from "../../../../../../lib/base/random.ts";
import { seededRandom } from "../../../../../fixtures/seeded_random.ts";
import {
  type DecodedBlock,
  HpackDecoder,
  HpackError,
} from "../../../../../../lib/core/net/http2/hpack/decoder.ts";
import { HpackEncoder } from "../../../../../../lib/core/net/http2/hpack/encoder.ts";
import { randomHeaders } from "../../../../../fixtures/net/random_headers.ts";
import { mutated } from "../../../../../fixtures/wire/mutations.ts";

/** The number of inputs, and the seed. */
export interface HeaderFuzzOptions {
  readonly inputs: number;
  readonly seed: number;
}

/** Counts of one run. */
export interface HeaderFuzzReport {
  readonly accepted: number;
  readonly refused: number;
  readonly tooLarge: number;
}

const bounds = { tableBytes: 4_096, listBytes: 1_000, fields: 10 };
const noBounds = { tableBytes: 4_096, listBytes: Infinity, fields: Infinity };

/** One end of a connection. It has the decoder under test, and one without limits. */
class Receiver {
  readonly #decoder = new HpackDecoder(bounds);
  readonly #unbounded = new HpackDecoder(noBounds);
  readonly #encoder = new HpackEncoder();
  readonly #again = new HpackDecoder(noBounds);

  receive(block: Uint8Array): keyof HeaderFuzzReport {
    const all = decoded(this.#unbounded, block);
    const found = decoded(this.#decoder, block);
    if (all === undefined || found === undefined) {
      if (all !== found) throw new Error("the bounds change what is refused");
      return "refused";
    }
    const bytes = all.fields.reduce((sum, text) => sum + text.length + 16, 0);
    const isTooLarge = bytes > bounds.listBytes ||
      all.fields.length > 2 * bounds.fields;
    requireSame(found.fields, isTooLarge ? [] : all.fields);
    if (found.isTooLarge !== isTooLarge) throw new Error(`${bytes} bytes`);
    const again = this.#again.decode(this.#encoder.encode(all.fields));
    requireSame(again.fields, all.fields);
    return isTooLarge ? "tooLarge" : "accepted";
  }
}

/** The fields of the block, or undefined if it is refused. */
function decoded(
  decoder: HpackDecoder,
  block: Uint8Array,
): DecodedBlock | undefined {
  try {
    return decoder.decode(block);
  } catch (error) {
    if (error instanceof HpackError) return undefined;
    throw error;
  }
}

function requireSame(a: readonly string[], b: readonly string[]): void {
  if (a.length !== b.length || a.some((text, i) => text !== b[i])) {
    throw new Error(`${JSON.stringify(a)} should be ${JSON.stringify(b)}`);
  }
}

/** Runs all inputs. Throws at the first wrong result, with its number and the seed. */
export function fuzzHeaderBlocks(
  { inputs, seed }: HeaderFuzzOptions,
): HeaderFuzzReport {
  const random = seededRandom(seed);
  const counts = { accepted: 0, refused: 0, tooLarge: 0 };
  let sender = new HpackEncoder();
  let receiver = new Receiver();
  let before: Uint8Array = new Uint8Array(0);
  for (let i = 0; i < inputs; i++) {
    const sent = sender.encode(randomHeaders(random)).slice();
    const block = random() < 0.5 ? sent : mutated(sent, before, random);
    before = sent;
    try {
      const outcome = receiver.receive(block);
      counts[outcome]++;
      if (outcome !== "refused") continue;
    } catch (cause) {
      throw new Error(`SEED ${seed}, input ${i}: ${block.toHex()}`, { cause });
    }
    sender = new HpackEncoder();
    receiver = new Receiver();
  }
  return counts;
}

if (import.meta.main) {
  const flags: Record<string, unknown> = parseArgs(Deno.args, {
    string: ["inputs", "seed"],
  });
  const inputs = Number(flags.inputs ?? 1_000_000);
  const seed = Number(flags.seed ?? Math.floor(systemRandom() * 2 ** 32));
  const report = fuzzHeaderBlocks({ inputs, seed });
  const line = JSON.stringify({ inputs, seed, ...report });
  await Deno.stdout.write(new TextEncoder().encode(`${line}\n`));
}
