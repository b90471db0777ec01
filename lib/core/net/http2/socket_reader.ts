/**
 * Reads all sockets into one buffer. Otherwise the runtime allocates a buffer for each read,
 * reads at most 64 KiB, and passes them through a stream.
 *
 * node:net has the option `onread` for this, but only for a socket that the caller creates. These
 * sockets come from grpc-js or from a server, so this file sets the fields of that option. If a
 * socket lacks them, its `data` events are used.
 *
 * With TLS, the runtime would allocate twice. So the encrypted bytes have a shared buffer too.
 */
import type { Socket } from "node:net";
import process from "node:process";
import { releaseWarning } from "../runtime/deno_release.ts";
import { bytesOf } from "../runtime/message_stream.ts";
import { releaseBytes } from "../runtime/release_bytes.ts";

/** Largest read from a plain socket. The rest comes with the next read. */
const readBufferBytes = 256 * 1024;
/** Largest read with TLS. Deno keeps memory of this size for each connection. */
const tlsReadBytes = 64 * 1024;

/** Processes received bytes. They are valid until it returns. */
type Read = (chunk: Uint8Array) => void;

/** The internal fields of a socket. */
interface SocketFields {
  readonly _handle?: Handle;
  [field: symbol]: unknown;
}

interface Handle {
  readStart(): void;
  readStop(): void;
  useUserBuffer?(buffer: Uint8Array): void;
  /** Gets no bytes if they are in the buffer of `useUserBuffer`. */
  onread?(bytes: ArrayBuffer | Uint8Array | undefined): void;
  /** The connection under a handle of TLS. */
  readonly _nativeTcpHandle?: Handle;
}

const shared = new Uint8Array(readBufferBytes);
const sharedEncrypted = new Uint8Array(tlsReadBytes);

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
  if (!buffer || !callback || !handle?.useUserBuffer) return;
  socket[buffer] = shared;
  // The result `false` would stop the socket.
  socket[callback] = (size: number) => void read(shared.subarray(0, size));
  handle.useUserBuffer(shared);
  if (handle._nativeTcpHandle) shareEncrypted(handle._nativeTcpHandle);
}

/** The runtime's own `onread` still passes the bytes to TLS, which copies them at once. */
function shareEncrypted(tcp: Handle): void {
  const { onread } = tcp;
  if (!onread || !tcp.useUserBuffer) return;
  // The runtime looks `onread` up only when reading starts.
  tcp.readStop();
  tcp.onread = (bytes) => onread.call(tcp, bytes ?? sharedEncrypted);
  tcp.useUserBuffer(sharedEncrypted);
  tcp.readStart();
}
