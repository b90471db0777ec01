/** The socket to a broker. Without TLS it is the runtime's own, which takes much less CPU time than a stream. */
import { requireCertificateCheck } from "../../../base/certificate_check.ts";
import { abortable } from "../../../base/abortable.ts";
import type { TopicOptions } from "../definition.ts";
import { kafkaKeepAliveMs } from "../limits.ts";
import { WrongSetup } from "./errors.ts";

export interface Receiver {
  /** The place for the next bytes. It is never empty. */
  room(): Uint8Array;
  /** If it throws, the socket reads no more. */
  filled(size: number): void;
}

export interface SocketParts {
  readonly address: string;
  readonly tls: TopicOptions["tls"];
  readonly verifiesName: boolean;
  readonly receiver: Receiver;
  /** Closes the socket, also while it connects. */
  readonly closing: AbortSignal;
  /** The socket cannot be used any more. */
  readonly ended: (error?: unknown) => void;
}

/** The bytes must not change until the broker has answered. */
export type Write = (bytes: Uint8Array) => void;

export function openSocket(parts: SocketParts): Promise<Write> {
  const [, host, port] = /^\[?(.*?)\]?:(\d+)$/.exec(parts.address)!;
  const open = parts.tls ? openSecure : openPlain;
  return abortable(open(host!, Number(port), parts), parts.closing);
}

async function openPlain(
  hostname: string,
  port: number,
  { address, receiver, closing, ended }: SocketParts,
): Promise<Write> {
  const tcp = await Deno.connect({ hostname, port, signal: closing })
    .catch((error) => {
      throw error.code ? new Error(`connect ${error.code} ${address}`) : error;
    });
  if (closing.aborted) tcp.close();
  closing.throwIfAborted();
  closing.addEventListener("abort", () => tcp.close());
  tcp.setNoDelay();
  const read = async (): Promise<void> => {
    for (let size; (size = await tcp.read(receiver.room())) !== null;) {
      receiver.filled(size);
    }
  };
  read().then(ended, ended);
  const unsent: Uint8Array[] = [];
  const wrote = (size: number): void => {
    if (size === unsent[0]!.length) unsent.shift();
    else unsent[0] = unsent[0]!.subarray(size);
    if (unsent.length > 0) tcp.write(unsent[0]!).then(wrote, ended);
  };
  return (bytes) => {
    if (unsent.push(bytes) === 1) tcp.write(bytes).then(wrote, ended);
  };
}

/** With the runtime's own TLS, `ca` would add to the trusted authorities, and not replace them. */
async function openSecure(
  host: string,
  port: number,
  { tls, verifiesName, receiver, closing, ended }: SocketParts,
): Promise<Write> {
  requireCertificateCheck();
  const { connect } = await import("node:tls");
  const { isIP } = await import("node:net");
  closing.throwIfAborted();
  const name = isIP(host) ? {} : { servername: host };
  const check = verifiesName ? {} : { checkServerIdentity: () => undefined };
  const socket = connect({ host, port, ...tls, ...name, ...check });
  closing.addEventListener("abort", () => socket.destroy());
  socket.setNoDelay().setKeepAlive(true, kafkaKeepAliveMs);
  await new Promise((resolve, reject) =>
    socket.once("secureConnect", resolve).on("error", reject)
  ).catch((error) => Promise.reject(explained(error)));
  // With TLS 1.3, the broker checks the client's certificate after the handshake.
  socket.on("error", (error) => ended(explained(error)));
  socket.on("close", () => ended());
  socket.on("data", (bytes: Uint8Array<ArrayBuffer>) => {
    try {
      for (let at = 0; at < bytes.length;) {
        const room = receiver.room();
        const part = bytes.subarray(at, at += room.length);
        room.set(part);
        receiver.filled(part.length);
      }
      // TLS allocates each piece. A collection would come only after tens of MiB.
      if (bytes.length === bytes.buffer.byteLength) bytes.buffer.transfer(0);
    } catch (error) {
      ended(error);
    }
  });
  return (bytes) => void socket.write(bytes);
}

function explained(cause: Error): Error {
  const advice = /secure TLS connection was/.test(cause.message)
    ? "TLS handshake failed. Check that the broker uses TLS at this port."
    : /fatal alert: \w*(Certificate|UnknownCA)/.test(cause.message)
    ? 'The broker needs a client certificate that it trusts. Check "cert" and "key" of "tls".'
    : /does not match certificate|NotValidForName/.test(cause.message)
    ? 'The certificate of the broker lacks its name. If "ca" of "tls" signs only this cluster, set verify_hostname: false.'
    : undefined;
  return advice ? new WrongSetup(advice, { cause }) : cause;
}
