/**
 * The connection of a source. The library logs in through it, and then the source takes its bytes.
 * Reads are paced below TLS: a paused socket of Deno's node:tls keeps reading into memory.
 */
import { Duplex } from "node:stream";
import { socketReadBytes } from "./limits.ts";
import { Pulse } from "./pulse.ts";

export interface Address {
  readonly host: string;
  readonly port: number;
  /** Set for a Unix socket. */
  readonly path: string | undefined;
}

/** `remoteAddress` is the IP address that the name has led to. A Unix socket has none. */
export type Dialled = Duplex & { readonly remoteAddress?: string | undefined };

export interface Receiver {
  /** The bytes are valid only during the call. */
  data(bytes: Uint8Array): void;
  /** Gets the size of each read. The next read waits for the result. */
  pace(size: number): Promise<void> | undefined;
  end(error?: Error): void;
}

export class PacedSocket {
  readonly pulse: Pulse = new Pulse();
  /** As `pace` of a receiver, while the library still gets the bytes. */
  pace: Receiver["pace"] | undefined;
  #dialing: AbortController | undefined;
  #plain: Duplex | undefined;
  #secure: Duplex | undefined;
  #receiver: Receiver | undefined;

  /** Replaces the connection. */
  async open(
    { host, port, path }: Address,
    { keepAliveMs }: { readonly keepAliveMs: number },
    signal: AbortSignal,
  ): Promise<Dialled> {
    this.close();
    const { signal: closed } = this.#dialing = new AbortController();
    const connection = path
      ? await Deno.connect({ transport: "unix", path })
      : await Deno.connect({
        hostname: host,
        port,
        signal: AbortSignal.any([signal, closed]),
      });
    const plain = this.#plain = streamOf(connection, closed);
    if ("setNoDelay" in connection) {
      connection.setNoDelay();
      connection.setKeepAlive(keepAliveMs > 0);
    }
    this.#read(connection, plain).catch((error) => plain.destroy(error));
    const { hostname } = connection.remoteAddr as Partial<Deno.NetAddr>;
    return Object.assign(plain, { remoteAddress: hostname });
  }

  secured(stream: Duplex): void {
    this.#secure = stream;
  }

  /** Takes the connection from the library, which must have no open query. */
  takeOver(receiver: Receiver): void {
    const stream = this.#secure ?? this.#plain!;
    this.#receiver = receiver;
    if (stream.destroyed) return receiver.end();
    const take = (bytes: Uint8Array<ArrayBuffer>): void => {
      receiver.data(bytes);
      // TLS allocates each piece. A collection would come only after tens of MiB.
      if (bytes.length === bytes.buffer.byteLength) bytes.buffer.transfer(0);
    };
    stream.removeAllListeners("data").on("data", take)
      .on("error", receiver.end).on("close", () => receiver.end()).resume();
  }

  write(bytes: Uint8Array): void {
    (this.#secure ?? this.#plain)?.write(bytes);
  }

  /** The receiver gets `reason`. */
  close(reason?: Error): void {
    this.#secure?.destroy();
    this.#secure = undefined;
    this.#dialing?.abort();
    this.#receiver?.end(reason);
  }

  async #read(tcp: Deno.Conn, plain: Duplex): Promise<void> {
    const buffer = new Uint8Array(socketReadBytes);
    for (let size; (size = await tcp.read(buffer)) !== null;) {
      this.pulse.note();
      if (this.#secure || !this.#receiver) plain.push(buffer.slice(0, size));
      else this.#receiver.data(buffer.subarray(0, size));
      await (this.#receiver ?? this).pace?.(size);
    }
    throw new Error("the server closed the connection");
  }
}

/** The stream owns the connection. Its errors go to its listeners, and never end the Worker. */
function streamOf(tcp: Deno.Conn, signal: AbortSignal): Duplex {
  const writeAll = async (bytes: Uint8Array): Promise<void> => {
    for (let at = 0; at < bytes.length;) {
      at += await tcp.write(bytes.subarray(at));
    }
  };
  return new Duplex({
    signal,
    read: () => {},
    write: (bytes, _, done) => void writeAll(bytes).then(() => done(), done),
    destroy: (error, done) => {
      tcp.close();
      done(error);
    },
  }).on("error", () => {});
}
