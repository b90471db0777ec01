/**
 * Reads all plain sockets into one buffer. Otherwise the runtime allocates a buffer for each read,
 * reads at most 64 KiB, and passes them through a stream.
 *
 * node:net has the option `onread` for this, but only for a socket that the caller creates. These
 * sockets come from grpc-js or from a server, so this file sets the fields of that option. If a
 * socket lacks them, its `data` events are used.
 */
import type { Socket } from "node:net";
import process from "node:process";
import { readBufferBytes } from "../limits.ts";
import { releaseWarning } from "../runtime/deno_release.ts";
import { bytesOf } from "../runtime/message_stream.ts";
import { releaseBytes } from "../runtime/release_bytes.ts";

/** Processes received bytes. They are valid until it returns. */
type Read = (chunk: Uint8Array) => void;

/** The internal fields of a socket. */
interface SocketFields {
  readonly encrypted?: boolean;
  readonly _handle?: { useUserBuffer?(buffer: Uint8Array): void };
  [field: symbol]: unknown;
}

const shared = new Uint8Array(readBufferBytes);

/** Calls `read` with all bytes that `socket` receives, in order. */
export function readSocket(socket: Socket, read: Read): void {
  // Other listeners need the events. Unfit releases of Deno may accept a buffer and ignore it.
  let mayShare = socket.listenerCount("data") === 0 &&
    releaseWarning(process.versions.deno!) === undefined;
  // Bytes that wait in the stream must not be overtaken. A client often has the server's settings there.
  const shareIfDrained = (): void => {
    if (!mayShare || socket.readableLength > 0) return;
    mayShare = false;
    shareBuffer(socket as unknown as SocketFields, read);
  };
  socket.on("data", (chunk: Uint8Array) => {
    // `slice` of a Buffer does not copy, so the reader gets a plain array.
    read(bytesOf(chunk));
    if (socket.listenerCount("data") === 1) releaseBytes(chunk);
    shareIfDrained();
  });
  shareIfDrained();
}

function shareBuffer(socket: SocketFields, read: Read): void {
  const fields = Object.getOwnPropertySymbols(socket);
  const [buffer, callback] = ["kBuffer", "kBufferCb"].map((name) =>
    fields.find(({ description }) => description === name)
  );
  const handle = socket._handle;
  if (socket.encrypted || !buffer || !callback || !handle?.useUserBuffer) {
    return;
  }
  socket[buffer] = shared;
  socket[callback] = (size: number): void => read(shared.subarray(0, size));
  handle.useUserBuffer(shared);
}
