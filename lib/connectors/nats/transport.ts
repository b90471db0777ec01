/** Makes the transport of the NATS library copy less. The library does not export its class. */
import type { Socket } from "node:net";
import type {
  NatsConnection,
  NatsConnectionImpl,
} from "@nats-io/transport-node";
import { readSocket } from "../../core/net/http2/socket_reader.ts";
import { releaseBytes } from "../../core/net/runtime/release_bytes.ts";
import { Frames } from "./frames.ts";

/** The internal parts of `NodeTransport`. */
interface Transport {
  readonly socket: Socket | undefined;
  readonly yields: Uint8Array[];
  readonly signal: { resolve(): void };
  send(frame: Uint8Array): void;
  _send(frame: Uint8Array): Promise<void>;
}

/** Call it before the first subscription, so that no message is half read. */
export function avoidCopies(core: NatsConnection): void {
  const transport = (core as NatsConnectionImpl).protocol
    .transport as unknown as Transport;
  const { socket } = transport;
  if (!socket) return;
  // The parser gets whole messages, which it need not copy.
  const frames = new Frames((frame) => {
    transport.yields.push(frame);
    transport.signal.resolve();
  });
  socket.removeAllListeners("data");
  readSocket(socket, (chunk) => frames.add(chunk));
  // The library joins what it sends into a new buffer. It notices a failed write when it reads.
  transport.send = (frame) =>
    void transport._send(frame).then(() => releaseBytes(frame), () => {});
}
