/**
 * The connection of a source. The library logs in through it, and then the source takes its bytes.
 * It starts TLS itself, because the library does not give access to the decrypted stream. Reads are
 * paced below TLS: a paused socket of Deno's node:tls keeps reading into memory.
 */
import { once } from "node:events";
import { isIP } from "node:net";
import { Duplex } from "node:stream";
import { connect as connectTls } from "node:tls";
import type postgres from "postgres";
import { postgresReadBytes } from "./limits.ts";

export interface Receiver {
  /** The bytes are valid only during the call. */
  data(bytes: Uint8Array): void;
  /** Gets the size of each read. The next read waits for the result. */
  pace(size: number): Promise<void> | undefined;
  end(error?: Error): void;
}

const tlsRequest = Uint8Array.of(0, 0, 0, 8, 0x04, 0xd2, 0x16, 0x2f);
const tlsAccepted = "S".charCodeAt(0);

export class ReplicationSocket {
  #dialing: AbortController | undefined;
  #plain: Duplex | undefined;
  #secure: Duplex | undefined;
  #receiver: Receiver | undefined;

  /** Replaces the connection. */
  async dial(
    { ssl, sslnegotiation }: postgres.ParsedOptions,
    host: string,
    port: number,
  ): Promise<postgres.SocketLike> {
    this.close();
    const { signal } = this.#dialing = new AbortController();
    const tcp = await Deno.connect({ hostname: host, port, signal });
    const plain = this.#plain = streamOf(tcp, signal);
    tcp.setNoDelay();
    this.#read(tcp, plain).catch((error) => plain.destroy(error));
    const isDirect = sslnegotiation === "direct";
    const isOptional = ssl === "prefer" || ssl === "allow";
    if (
      ssl && ssl !== "disable" &&
      (isDirect || await requestTls(plain, isOptional))
    ) {
      this.#secure = connectTls({
        socket: plain,
        host,
        ...!isIP(host) && { servername: host },
        ...isDirect && { ALPNProtocols: ["postgresql"] },
        ...(isOptional || ssl === "require") && { rejectUnauthorized: false },
        ...typeof ssl === "object" && ssl as object,
      }).on("error", () => plain.destroy());
      await once(this.#secure, "secureConnect", { signal });
    }
    return Object.assign(this.#secure ?? plain, { negotiated: true });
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

  close(): void {
    this.#secure?.destroy();
    this.#secure = undefined;
    this.#dialing?.abort();
    this.#receiver?.end();
  }

  async #read(tcp: Deno.TcpConn, plain: Duplex): Promise<void> {
    const buffer = new Uint8Array(postgresReadBytes);
    for (let size; (size = await tcp.read(buffer)) !== null;) {
      if (this.#secure || !this.#receiver) plain.push(buffer.slice(0, size));
      else this.#receiver.data(buffer.subarray(0, size));
      await this.#receiver?.pace(size);
    }
    throw new Error("the server closed the connection");
  }
}

/** The stream owns the connection. Its errors go to its listeners, and never end the Worker. */
function streamOf(tcp: Deno.TcpConn, signal: AbortSignal): Duplex {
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

/** Returns whether the server offers TLS. */
async function requestTls(
  plain: Duplex,
  isOptional: boolean,
): Promise<boolean> {
  plain.write(tlsRequest);
  const [[answer]] = await once(plain, "data");
  if (answer === tlsAccepted || isOptional) return answer === tlsAccepted;
  throw Object.assign(new Error("the server does not support TLS"), {
    code: "SSL_NOT_SUPPORTED",
  });
}
