/**
 * Opens a connection with `node:tls` to a server whose certificate `fetch` refuses for its form. `openssl req -x509`
 * writes such certificates: with CA:TRUE, or with only a common name. `node:tls` takes them as curl does, and still
 * verifies their chain, dates and name.
 */
import { Buffer } from "node:buffer";
import { once } from "node:events";
import type { Socket } from "node:net";
import { bareHost } from "../../../base/address_forms.ts";
import { requireCertificateCheck } from "../../../base/certificate_check.ts";
import { messageOf } from "../../../base/errors.ts";
import { ownProxyOf } from "../../../base/own_proxy.ts";
import type { ClientOptions } from "./http_options.ts";

export type HttpTls = ClientOptions["tls"];

/** The runtime names these reasons only in its message. */
const refusedForm =
  /invalid peer certificate: .*(CaUsedAsEndEntity|UnsupportedCertVersion|not valid for any names)/;

const withoutTunnel =
  'A certificate that an authority in "tls.ca" has issued, with basicConstraints=CA:FALSE and a subjectAltName, works through any proxy';

/** A request has failed at `connectLeniently`, and so has surely not reached the server. */
export class NotConnected extends Error {}

/** True if `error` of the runtime's handshake is a reason to try `connectLeniently`. Nothing has been sent then. */
export function needsLenientTls(error: unknown, tls: HttpTls): boolean {
  const reason = messageOf(Object(error).cause ?? error);
  return Boolean(tls?.ca) && refusedForm.test(reason);
}

/** Resolves when the server is verified. Until then, `signal` ends the attempt. */
export async function connectLeniently(
  url: URL,
  tls: HttpTls,
  signal: AbortSignal,
): Promise<Socket> {
  requireCertificateCheck();
  const { connect } = await import("node:tls");
  const { isIP } = await import("node:net");
  signal.throwIfAborted();
  const host = bareHost(url.hostname);
  const port = Number(url.port || 443);
  const proxy = ownProxyOf(url.href);
  const tunnel = proxy === undefined
    ? undefined
    : await openTunnel(proxy, `${url.hostname}:${port}`, signal);
  const socket = connect({
    host,
    port,
    ca: tls?.ca,
    ...tls?.cert && { cert: tls.cert, key: tls.key },
    ...!isIP(host) && { servername: host },
    ...tunnel && { socket: tunnel },
    rejectUnauthorized: true,
  });
  // A request hears the errors of its socket. Without a listener, any other error would end the thread.
  socket.on("error", () => {});
  try {
    await once(socket, "secureConnect", { signal });
  } catch (error) {
    socket.destroy();
    tunnel?.destroy();
    throw error;
  }
  return socket.setNoDelay();
}

/** Asks the proxy at `address` for a connection to `target`. No error shows `address`, which can have a login. */
async function openTunnel(
  address: string,
  target: string,
  signal: AbortSignal,
): Promise<Socket> {
  const proxy = URL.parse(
    address.includes("://") ? address : `http://${address}`,
  );
  if (proxy?.protocol !== "http:") {
    throw new Error(
      `the form of the server's certificate needs a proxy with http://. ${withoutTunnel}`,
    );
  }
  const { request } = await import("node:http");
  const { unescape } = await import("node:querystring");
  const login = Buffer.from(unescape(`${proxy.username}:${proxy.password}`))
    .toString("base64");
  const asking = request({
    host: bareHost(proxy.hostname),
    port: proxy.port || 80,
    method: "CONNECT",
    path: target,
    headers: {
      host: target,
      ...proxy.username && { "proxy-authorization": `Basic ${login}` },
    },
    agent: false,
  });
  asking.on("error", () => {}).end();
  try {
    const [{ statusCode }, socket] = await once(asking, "connect", { signal });
    socket.on("error", () => {});
    if (statusCode === 200) return socket;
    socket.destroy();
    throw new Error(`the proxy refuses the tunnel with status ${statusCode}`);
  } catch (error) {
    asking.destroy();
    throw error;
  }
}
