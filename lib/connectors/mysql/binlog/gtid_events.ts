/** Reads the three events that begin a transaction. */
import { type Bytes, DamagedBinlog } from "./bytes.ts";
import type { Begin } from "./events.ts";
import { uuidText } from "./values.ts";

/** The last UUID, because most transactions repeat it. */
let known = { high: 0n, low: 0n, text: uuidText(new Uint8Array(16)) };

export function readGtid(input: Bytes, seconds: number): Begin {
  input.skip(1);
  const high = input.uint64(), low = input.uint64();
  if (high !== known.high || low !== known.low) {
    input.at -= 16;
    known = { high, low, text: uuidText(input.take(16)) };
  }
  const number = input.uint64();
  // The logical clock. If the top bit of the next time is set, the time on the first server follows.
  input.skip(17);
  const own = input.uint(6), top = input.uint(1);
  const micros = top < 128 ? own + top * 2 ** 48 : input.uint(7);
  return beginOf(known.text, number, micros, seconds);
}

/** Each field has a number before it. Field 7 is absent on the first server. */
export function readTaggedGtid(input: Bytes, seconds: number): Begin {
  const field = (number: number): Bytes => {
    if (varlen(input) === BigInt(number)) return input;
    throw new DamagedBinlog(`a tagged GTID lacks its field ${number}`);
  };
  // The version, the size, and the last field that a reader must know.
  for (let n = 0; n < 3; n++) varlen(input);
  varlen(field(0));
  field(1);
  const uuid = uuidText(
    Uint8Array.from({ length: 16 }, () => Number(varlen(input))),
  );
  const number = varlen(field(2)) >> 1n;
  const tag = input.text(Number(varlen(field(3))));
  if (!/^([a-z_]\w{0,31})?$/.test(tag)) {
    throw new DamagedBinlog("a GTID has a tag that is no name");
  }
  varlen(field(4));
  varlen(field(5));
  const own = varlen(field(6));
  const micros = Number(varlen(input) === 7n ? varlen(input) : own);
  return beginOf(tag ? `${uuid}:${tag}` : uuid, number, micros, seconds);
}

export function readMariaDbGtid(
  input: Bytes,
  seconds: number,
  server: number,
  stamp: number,
): Begin {
  const number = input.uint64(), source = `${input.uint(4)}`;
  const gtid = { source, number, server };
  return { kind: "begin", gtid, micros: seconds * 1e6, stamp };
}

/** The time is 0 if the first server was older than MySQL 8. */
function beginOf(
  source: string,
  number: bigint,
  stamp: number,
  seconds: number,
): Begin {
  const gtid = { source, number, server: undefined };
  return { kind: "begin", gtid, micros: stamp || seconds * 1e6, stamp };
}

/** The low bits of the first byte that are set count the further bytes. */
function varlen(input: Bytes): bigint {
  const first = input.uint(1), more = 31 - Math.clz32(~first & first + 1);
  if (more === 8) return input.uint64();
  let value = BigInt(first);
  for (let n = 1; n <= more; n++) {
    value |= BigInt(input.uint(1)) << BigInt(8 * n);
  }
  return value >> BigInt(more + 1);
}
