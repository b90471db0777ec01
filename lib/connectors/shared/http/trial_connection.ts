/** Opens a connection to a server, verifies its certificate, and sends no request. */
import { Code, ConveyorError, messageOf } from "../../../base/errors.ts";
import { inTime } from "../../../base/pause.ts";
import type { ClientOptions } from "./http_options.ts";
import { tlsOptions } from "./http_pool.ts";
import { connectLeniently, needsLenientTls } from "./lenient_tls.ts";
import { trialConnectionMs } from "./limits.ts";

/** Rejects with Unavailable. Tries nothing if the requests may go through a proxy. */
export async function tryConnection(
  { url, tls }: Pick<ClientOptions, "url" | "tls">,
): Promise<void> {
  const { protocol, hostname, port, origin } = new URL(url);
  if (hasProxy(protocol.slice(0, -1))) return;
  const isSecure = protocol === "https:";
  const address = {
    hostname: hostname.replace(/^\[|\]$/g, ""),
    port: Number(port || (isSecure ? 443 : 80)),
  };
  const over = new AbortController();
  const opening = isSecure
    ? Deno.connectTls({ ...address, ...tlsOptions(tls) })
    : Deno.connect(address);
  const ready = opening.then(async (connection) =>
    "handshake" in connection ? await connection.handshake() : true
  ).catch(async (error) => {
    if (!needsLenientTls(error, tls)) throw error;
    const socket = await connectLeniently(new URL(url), tls, over.signal);
    socket.destroy();
    return true;
  });
  try {
    if (!await inTime(trialConnectionMs, ready)) {
      throw new Error("no answer in time");
    }
  } catch (error) {
    throw new ConveyorError(
      Code.Unavailable,
      `Cannot reach ${origin}: ${messageOf(error)}`,
    );
  } finally {
    over.abort();
    opening.then((connection) => connection.close()).catch(() => {});
  }
}

function hasProxy(scheme: string): boolean {
  return [`${scheme}_proxy`, "all_proxy"]
    .flatMap((name) => [name, name.toUpperCase()])
    .some((variable) =>
      Deno.permissions.querySync({ name: "env", variable }).state ===
        "granted" && Deno.env.get(variable)
    );
}
