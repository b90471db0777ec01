/**
 * Manages the memory of messages that grpc-js writes only once. grpc-js copies each message into a
 * new buffer, to put a prefix before it. That buffer is released when it is written. The request of a
 * direct call is not copied at all if it has room for the prefix.
 *
 * If grpc-js may retry a call itself, it keeps the buffer, so such calls are left alone.
 */
import { Buffer } from "node:buffer";
import { CompressionFilterFactory } from "@grpc/grpc-js/build/src/compression-filter.js";
import { BaseServerInterceptingCall } from "@grpc/grpc-js/build/src/server-interceptors.js";
import {
  endLoan,
  lendWithPrefix,
  prefixBytes,
} from "../../../base/byte_pool.ts";
import { releasedBytesMin } from "../limits.ts";
import { bytesOf } from "./message_stream.ts";
import { releaseBytes } from "./release_bytes.ts";
import { replaceMethod } from "./replace_method.ts";

/** What to do with each framed message once it is written. */
const frames: WeakMap<Uint8Array, (frame: Uint8Array) => void> = new WeakMap();
/** Marks grpc-js as patched, for every copy of this package in the process. */
const watched = Symbol.for("@conveyor/grpc watched frames");

interface Sent {
  readonly message: Uint8Array;
}

/** Frames the messages of one client call. */
interface Filter {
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
    replaceMethod(filter, "sendMessage", async (message) => {
      const sent = await sendMessage.call(filter, message);
      remember(sent.message);
      return sent;
    });
    return filter;
  };
}

/** A message with its prefix, to be written once. It is copied unless it has room for the prefix. */
export function framed(message: Uint8Array): Uint8Array {
  const lent = lendWithPrefix(message);
  const frame = lent ??
    bytesOf(Buffer.allocUnsafe(prefixBytes + message.length));
  frame[0] = 0;
  for (let i = 1; i < prefixBytes; i++) {
    frame[i] = message.length >>> 32 - 8 * i;
  }
  if (lent) frames.set(frame, endLoan);
  else {
    frame.set(message, prefixBytes);
    remember(frame);
  }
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
