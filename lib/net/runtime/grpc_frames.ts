/**
 * Manages the memory of messages that grpc-js writes only once. grpc-js copies each message into a
 * new buffer, to put a prefix before it. That buffer is released when it is written. A request with
 * room for the prefix is not copied at all.
 *
 * If grpc-js may retry a call itself, it keeps the buffer, so such calls are left alone.
 */
import { CompressionFilterFactory } from "@grpc/grpc-js/build/src/compression-filter.js";
import { BaseServerInterceptingCall } from "@grpc/grpc-js/build/src/server-interceptors.js";
import { endLoan, lendWithPrefix } from "../../base/byte_pool.ts";
import { releasedBytesMin } from "../limits.ts";
import { bufferOf } from "./message_stream.ts";
import { releaseBytes } from "./release_bytes.ts";

/** What to do with each framed message once it is written. */
const frames: WeakMap<Uint8Array, (frame: Uint8Array) => void> = new WeakMap();
/** Marks grpc-js as patched, for every copy of this package in the process. */
const watched = Symbol.for("@conveyor/grpc watched frames");

interface Sent {
  readonly message: Uint8Array;
}

/** Frames the messages of one client call. */
interface Filter {
  readonly currentCompressionAlgorithm: string;
  /** -1 means no limit. */
  readonly maxSendMessageLength: number;
  sendMessage(message: Sent | Promise<Sent>): Promise<Sent>;
}

/** Creates filters with the options of the channel. */
interface Filters {
  readonly options: Readonly<Record<string, unknown>>;
  createFilter(): Filter;
  [watched]?: true;
}

/** A call that a server answers. */
interface ServedCall {
  serializeMessage(message: unknown): Uint8Array;
  [watched]?: true;
}

/** Remembers all messages that are framed from now on. Idempotent. */
export function watchFrames(): void {
  watchClients(CompressionFilterFactory.prototype as unknown as Filters);
  watchServers(BaseServerInterceptingCall.prototype as unknown as ServedCall);
}

/** Called when a socket has written all of a framed message. */
export function frameWritten(frame: Uint8Array): void {
  frames.get(frame)?.(frame);
  frames.delete(frame);
}

function watchClients(filters: Filters): void {
  if (filters[watched]) return;
  filters[watched] = true;
  const createFilter = filters.createFilter;
  filters.createFilter = function (this: Filters) {
    const filter = createFilter.call(this);
    if (this.options["grpc.enable_retries"] !== 0) return filter;
    const sendMessage = filter.sendMessage;
    filter.sendMessage = async (message) => {
      const sent = await message;
      const frame = framedInPlace(filter, sent.message);
      if (frame) return { ...sent, message: frame };
      const framed = await sendMessage.call(filter, sent);
      remember(framed.message);
      return framed;
    };
    return filter;
  };
}

/** Writes the prefix before `message`. Undefined if grpc-js must copy, compress or refuse it. */
function framedInPlace(
  { currentCompressionAlgorithm, maxSendMessageLength: lengthMax }: Filter,
  message: Uint8Array,
): Uint8Array | undefined {
  const fits = lengthMax === -1 || message.length <= lengthMax;
  if (!fits || currentCompressionAlgorithm !== "identity") return undefined;
  const lent = lendWithPrefix(message);
  if (lent === undefined) return undefined;
  const frame = bufferOf(lent);
  frame[0] = 0;
  frame.writeUInt32BE(message.length, 1);
  frames.set(frame, endLoan);
  return frame;
}

function watchServers(call: ServedCall): void {
  if (call[watched]) return;
  call[watched] = true;
  const serializeMessage = call.serializeMessage;
  call.serializeMessage = function (this: ServedCall, message) {
    const frame = serializeMessage.call(this, message);
    remember(frame);
    return frame;
  };
}

function remember(frame: Uint8Array): void {
  if (frame.length >= releasedBytesMin) frames.set(frame, releaseBytes);
}
