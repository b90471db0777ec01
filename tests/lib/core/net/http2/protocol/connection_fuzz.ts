/**
 * Goal: whatever a peer sends, a connection continues or ends with a ConnectionError. Its messages are
 * complete, it keeps to its stream limit, and its output is valid frames. Method: a client and a server
 * make random calls, and some bytes between them are mutated.
 *
 * `deno task fuzz frames --inputs 1000000 --seed 1` runs it at length.
 */
import { parseArgs } from "@std/cli";
import {
  type Random,
  systemRandom,
} from "../../../../../../lib/base/random.ts";
import { seededRandom } from "../../../../../fixtures/seeded_random.ts";
import {
  ConnectionError,
  errorCodes,
} from "../../../../../../lib/core/net/http2/protocol/codes.ts";
import { FrameReader } from "../../../../../../lib/core/net/http2/protocol/frame_reader.ts";
import { requireHead } from "../../../../../../lib/core/net/http2/protocol/frame_rules.ts";
import { assembledMessageBytesMax } from "../../../../../../lib/core/net/http2/protocol/message_assembler.ts";
import {
  grpcMessage,
  HeardEnd,
  send,
} from "../../../../../fixtures/net/http2_ends.ts";
import { below, mutated } from "../../../../../fixtures/wire/mutations.ts";

/** The number of inputs, and the seed. */
export interface FrameFuzzOptions {
  readonly inputs: number;
  readonly seed: number;
}

/** Counts of one run. */
export interface FrameFuzzReport {
  readonly accepted: number;
  /** Connections that ended with an error. */
  readonly refused: number;
}

const maxConcurrentStreams = 5;
/** The maximum number of turns in one conversation. */
const turnsMax = 100;

class Conversation {
  readonly client = new HeardEnd(false);
  readonly server = new HeardEnd(true, maxConcurrentStreams);
  #before: Uint8Array = new Uint8Array(0);

  /** One end acts, and the other receives its bytes, which may be mutated. */
  turn(random: Random, nowMs: number): void {
    const isServer = random() < 0.5;
    const [from, to] = isServer
      ? [this.server, this.client]
      : [this.client, this.server];
    if (isServer) answer(this.server, random);
    else call(this.client, random);
    const sent = from.bytes();
    requireFrames(sent, !isServer);
    const heard = random() < 0.5 ? sent : mutated(sent, this.#before, random);
    this.#before = sent;
    to.connection.receive(heard, nowMs);
    for (const end of [this.client, this.server]) requireSound(end);
  }
}

function call(client: HeardEnd, random: Random): void {
  const stream = client.request("/a/b");
  for (let i = below(3, random); i > 0; i--) {
    send(client, stream, grpcMessage(below(3_000, random)));
  }
  const end = random();
  if (end < 0.6) client.connection.sender.end(stream.state);
  else if (end < 0.8) client.connection.reset(stream.state, errorCodes.cancel);
}

function answer(server: HeardEnd, random: Random): void {
  const open = server.streams.filter(({ state }) => !state.isClosed);
  const stream = open[below(open.length, random)];
  if (!stream || stream.state.isEnding) return;
  const headers = { ":status": 200, "content-type": "application/grpc" };
  server.connection.respond(stream.state, headers, false);
  send(server, stream, grpcMessage(below(3_000, random)));
  stream.trailers = { "grpc-status": "0" };
  server.connection.sender.end(stream.state);
}

/** Checks that the output of an end is valid frames, whatever it received. */
function requireFrames(bytes: Uint8Array, isClient: boolean): void {
  const hasPreface = isClient && bytes[0] === "P".charCodeAt(0);
  let frames = 0;
  const reader = new FrameReader({
    onHead: (type, _, streamId, length) => requireHead(type, streamId, length),
    onFrame: () => frames++,
    onData: () => {},
    onDataEnd: () => frames++,
  }, hasPreface);
  reader.read(bytes);
  if (bytes.length > 0 && frames === 0) throw new Error("no frame is whole");
}

function requireSound({ connection, streams }: HeardEnd): void {
  if (
    connection.isServer && connection.streams.open.size > maxConcurrentStreams
  ) {
    throw new Error(`${connection.streams.open.size} streams are open`);
  }
  for (const { messages, type } of streams) {
    if (!type.startsWith("application/grpc")) continue;
    for (const message of messages) {
      const length = message.readUInt32BE(1);
      // Large messages, and the ones after them, arrive in pieces.
      if (length > assembledMessageBytesMax) return;
      if (length !== message.length - 5) {
        throw new Error(`a message of ${message.length} bytes is not whole`);
      }
    }
  }
}

/** Runs all inputs. Throws at the first broken rule, with its number and the seed. */
export function fuzzConnections(
  { inputs, seed }: FrameFuzzOptions,
): FrameFuzzReport {
  const random = seededRandom(seed);
  let refused = 0;
  let conversation = new Conversation();
  for (let i = 0; i < inputs; i++) {
    if (i % turnsMax === 0) conversation = new Conversation();
    try {
      conversation.turn(random, i);
    } catch (cause) {
      if (!(cause instanceof ConnectionError)) {
        throw new Error(`SEED ${seed}, input ${i}`, { cause });
      }
      refused++;
      conversation = new Conversation();
    }
  }
  return { accepted: inputs - refused, refused };
}

if (import.meta.main) {
  const flags: Record<string, unknown> = parseArgs(Deno.args, {
    string: ["inputs", "seed"],
  });
  const inputs = Number(flags.inputs ?? 1_000_000);
  const seed = Number(flags.seed ?? Math.floor(systemRandom() * 2 ** 32));
  const report = fuzzConnections({ inputs, seed });
  const line = JSON.stringify({ inputs, seed, ...report });
  await Deno.stdout.write(new TextEncoder().encode(`${line}\n`));
}
