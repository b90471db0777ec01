/**
 * Sends records to a transform or a sink over as many streams as a proxy makes necessary. After a reset,
 * the next stream repeats the records that are not safe yet: those without a result, and at a sink those
 * without a commit. It also ends by itself after half as many bytes, so that its end gets through.
 */
import { Code, ConveyorError, invalidArgument } from "../lib/base/errors.ts";
import { isProxyReset, reopened } from "../lib/core/net/reopening.ts";
import type { CallOptions, Transport } from "../lib/core/net/transport.ts";
import type { MessageInit } from "../proto/codec.ts";
import type { Record, RecordId } from "../proto/messages/common.ts";
import { passingBytes, sharedBlockBytes } from "./limits.ts";
import { pushedBytes } from "./record_bytes.ts";
import {
  exchangeRecords,
  type Records,
  type StreamProtocol,
} from "./record_stream.ts";
import { type RecordInput, withPayload } from "./records.ts";
import { Resent } from "./resent.ts";
import { bytesWrittenBy } from "./small_bytes.ts";
import { keyOf } from "./unanswered_records.ts";

/** Bytes that a sink client keeps until their commit. A stream that is reset after more bytes fails. */
const uncommittedBytesMax = 16 * 1024 * 1024;

interface Entry {
  readonly record: MessageInit<Record>;
  /** A repeated record gets a second result, which the caller does not see. */
  isYielded: boolean;
}

/** The entries that wait for a result. Results may come in any order, and records may share an id. */
class OpenEntries {
  readonly #byId = new Map<string, Entry[]>();

  add(entry: Entry): void {
    const key = keyOf(entry.record.id!), entries = this.#byId.get(key);
    if (entries) entries.push(entry);
    else this.#byId.set(key, [entry]);
  }

  /** Removes the oldest entry with this id. The stream has checked that there is one. */
  take(id: RecordId): Entry {
    const key = keyOf(id), entries = this.#byId.get(key)!;
    if (entries.length === 1) this.#byId.delete(key);
    return entries.shift()!;
  }
}

/** Sends `records` and yields one result for each. Leaving the loop cancels the call. */
export async function* streamRecords<I, O, R>(
  transport: Transport,
  protocol: StreamProtocol<I, O, R>,
  records: Records<RecordInput>,
  options: CallOptions,
): AsyncGenerator<R, void, void> {
  requireRecords(records);
  const input = new Resent(entriesOf(records));
  let bytesMax = Infinity;
  let progressed = false;
  async function* stream(call: CallOptions): AsyncGenerator<R, void, void> {
    const uncommitted: Entry[] = [], open = new OpenEntries();
    let bytes = 0;
    const keeps = () => protocol.commits && bytes <= uncommittedBytesMax;
    async function* requests(): AsyncGenerator<MessageInit<Record>> {
      // A sink commits repeated records at once, or each idle timeout would repeat them again.
      let left = protocol.commits && input.kept.size || Infinity;
      for await (const entry of input.requests()) {
        const more = pushedBytes(entry.record ?? {});
        if (bytes > 0 && bytes + more > bytesMax) return;
        bytes += more;
        open.add(entry);
        yield entry.record;
        if (--left === 0) return;
      }
    }
    try {
      for await (
        const { id, result } of exchangeRecords(
          transport,
          protocol,
          requests(),
          call,
        )
      ) {
        const entry = open.take(id!);
        if (keeps()) uncommitted.push(entry);
        else input.kept.delete(entry);
        if (entry.isYielded) continue;
        entry.isYielded = true;
        progressed ||= !protocol.commits;
        yield result;
      }
    } catch (error) {
      if (!isProxyReset(error)) throw error;
      if (protocol.commits && !keeps()) {
        throw new ConveyorError(
          Code.Unavailable,
          `${error.message}. No record of the stream is committed`,
          { cause: error },
        );
      }
      if (input.kept.size > 0 && bytes > passingBytes && bytes / 2 < bytesMax) {
        bytesMax = bytes / 2;
        progressed = true;
      }
      throw error;
    }
    for (const entry of uncommitted) input.kept.delete(entry);
    progressed = true;
  }
  async function* streams(
    call: () => CallOptions,
  ): AsyncGenerator<R, void, void> {
    progressed = false;
    do yield* stream(call()); while (!input.isDone);
  }
  try {
    // A stream that waits in vain for a result has not worked, however long it lasted.
    yield* reopened(
      streams,
      options,
      () => ({ progressed, answered: input.kept.size === 0 }),
    );
  } catch (error) {
    const [first] = input.kept;
    const bytes = first ? pushedBytes(first.record) : 0;
    if (!isProxyReset(error) || bytes <= bytesMax) throw error;
    throw new ConveyorError(
      error.code,
      `${error.message}. Its next record has about ${bytes} bytes: a proxy may allow fewer for a request's body`,
      { cause: error },
    );
  } finally {
    input.close();
  }
}

/** The bytes are copied, as the caller may fill them again for its next record. */
async function* entriesOf(
  records: Records<RecordInput>,
): AsyncGenerator<Entry> {
  for await (const given of records) {
    const record = { ...withPayload(given), id: { ...given?.id } };
    const { key, payload } = record;
    if (key instanceof Uint8Array) record.key = copyOf(key);
    if (payload instanceof Uint8Array) record.payload = copyOf(payload);
    yield { record, isYielded: false };
  }
}

function copyOf(bytes: Uint8Array): Uint8Array {
  return bytes.length > sharedBlockBytes / 8
    ? new Uint8Array(bytes)
    : bytesWrittenBy((out) => out.raw(bytes), bytes);
}

function requireRecords(records: unknown): void {
  const iterable = typeof records === "object" && records !== null &&
    (Symbol.asyncIterator in records || Symbol.iterator in records);
  if (!iterable) throw invalidArgument("records", "must be iterable", records);
}
