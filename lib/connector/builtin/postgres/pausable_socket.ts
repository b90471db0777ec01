/**
 * A TCP connection that can be paused below its TLS. A paused socket of Deno's node:tls keeps reading
 * into memory, so backpressure would never reach the server.
 */
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { Duplex } from "node:stream";

export class PausableSocket {
  #socket: Socket | undefined;

  /** Replaces the connection. The result is a plain stream, so TLS cannot take over the socket. */
  async dial(host: string, port: number): Promise<Duplex> {
    this.close();
    const socket = this.#socket = connect({ host, port, noDelay: true });
    await once(socket, "connect");
    const stream = new Duplex({
      read: () => {},
      write: (bytes, _encoding, done) => void socket.write(bytes, done),
      final: (done) => void socket.end(done),
      destroy: (error, done) => {
        socket.destroy();
        done(error);
      },
    });
    socket.on("data", (bytes) => stream.push(bytes))
      .on("error", (error) => stream.destroy(error))
      .on("close", () => stream.destroy());
    return stream;
  }

  pause(): void {
    this.#socket?.pause();
  }

  resume(): void {
    this.#socket?.resume();
  }

  close(): void {
    this.#socket?.destroy();
  }
}
