/**
 * The head of a snapshot, which consensus writes before the chunks of the state machine. It
 * contains the time, the members with their addresses, and the latest requests. Equal heads give
 * equal bytes. The timeline ends the first chunk. A stored head can lack it.
 */
import { Code, ConveyorError } from "../../../base/errors.ts";
import { snapshotChunkBytesMax } from "../limits.ts";
import { WireError, WireReader } from "../../../../proto/wire.ts";
import { WireWriter } from "../../../../proto/wire_writer.ts";
import type { Member } from "./members.ts";
import { damaged } from "./snapshot_frames.ts";
import { emptyTimeline, type Timeline } from "./timeline.ts";

/** Both texts are hexadecimal. */
type KeptRequest = readonly [key: string, answer: string];

/** The contents of a head. */
export interface ReplicatedHead {
  readonly atMs: number;
  /** The highest level of an applied command. */
  readonly level: number;
  readonly members: readonly Member[];
  readonly requests: readonly KeptRequest[];
  readonly timeline: Timeline;
}

/**
 * Format of a state of level 0. Each further level adds 1, so that a router below that level refuses the
 * snapshot.
 */
const firstFormat = 1;

/**
 * Encodes the head. The first chunk contains the number of chunks and everything but the requests.
 */
export function* encodeHead(
  head: ReplicatedHead,
): Generator<Uint8Array, void, void> {
  const { atMs, level, members, requests, timeline } = head;
  const groups = grouped(requests);
  const writer = new WireWriter().uint32(firstFormat + level)
    .uint32(groups.length).double(atMs).uint32(members.length);
  for (const { id, address, removed } of members) {
    writer.uint64(id).string(address).bool(removed);
  }
  if (timeline.end > 0) writeTimeline(writer, timeline);
  yield writer.finish();
  for (const group of groups) {
    const writer = new WireWriter();
    for (const [key, answer] of group) {
      writer.bytes(Uint8Array.fromHex(key)).bytes(Uint8Array.fromHex(answer));
    }
    yield writer.finish();
  }
}

/**
 * Reads the head from the first `chunks`. The others belong to the state machine. Throws
 * FailedPrecondition if the level is above `levelMax`. `onRequest` gets the requests of each chunk
 * as it arrives, oldest first. To handle all of them in one turn would stop records.
 */
export async function decodeHead(
  chunks: AsyncIterator<Uint8Array>,
  levelMax: number,
  onRequest: (key: string, answer: Uint8Array) => void = () => {},
): Promise<Omit<ReplicatedHead, "requests">> {
  try {
    const reader = new WireReader(await next(chunks));
    const format = reader.uint32();
    const level = format - firstFormat;
    if (level < 0 || level > levelMax) throw newer(format, levelMax);
    const groups = reader.uint32();
    const atMs = reader.double();
    const members = list(reader, () => ({
      id: Number(reader.uint64()),
      address: reader.string(),
      removed: reader.bool(),
    }));
    const timeline = reader.pos < reader.end
      ? readTimeline(reader)
      : emptyTimeline;
    for (let group = 0; group < groups; group++) {
      const reader = new WireReader(await next(chunks));
      while (reader.pos < reader.end) {
        onRequest(reader.bytes().toHex(), reader.bytes());
      }
    }
    return { atMs, level, members, timeline };
  } catch (cause) {
    if (!(cause instanceof WireError)) throw cause;
    throw damaged(`its head is malformed: ${cause.message}`);
  }
}

function writeTimeline(writer: WireWriter, { starts, end }: Timeline): void {
  writer.uint32(starts.length);
  for (const { index, term, atMs } of starts) {
    writer.uint64(index).uint64(term).double(atMs);
  }
  writer.uint64(end);
}

function readTimeline(reader: WireReader): Timeline {
  const starts = list(reader, () => ({
    index: Number(reader.uint64()),
    term: Number(reader.uint64()),
    atMs: reader.double(),
  }));
  return { starts, end: Number(reader.uint64()) };
}

function grouped(
  requests: ReplicatedHead["requests"],
): KeptRequest[][] {
  const groups: KeptRequest[][] = [];
  let bytes = Infinity;
  for (const request of requests) {
    const size = request[0].length + request[1].length / 2;
    if (bytes + size > snapshotChunkBytesMax) {
      groups.push([]);
      bytes = 0;
    }
    groups.at(-1)!.push(request);
    bytes += size;
  }
  return groups;
}

function list<T>(reader: WireReader, read: () => T): T[] {
  const items: T[] = [];
  for (let left = reader.uint32(); left > 0; left--) items.push(read());
  return items;
}

async function next(chunks: AsyncIterator<Uint8Array>): Promise<Uint8Array> {
  const { value, done } = await chunks.next();
  if (done) throw damaged("it ends within its head");
  return value;
}

function newer(format: number, levelMax: number): ConveyorError {
  return new ConveyorError(
    Code.FailedPrecondition,
    `Cannot restore the snapshot: it has format ${format}, and this version reads formats up to ${
      firstFormat + levelMax
    }; use the version that wrote it, or a later one`,
  );
}
