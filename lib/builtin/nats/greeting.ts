/** Reads the line with which a NATS server greets, and sends nothing. */
import { once } from "node:events";
import { connect } from "node:net";
import { createInterface } from "node:readline";
import { bareHost } from "../../base/address_forms.ts";
import { natsConnectMs } from "./limits.ts";

/** `server` is a `host:port`. Rejects if it does not greet in time. */
export async function offersTls(server: string): Promise<boolean> {
  const { hostname, port } = new URL(`nats://${server}`);
  const socket = connect({ host: bareHost(hostname), port: Number(port) });
  try {
    const signal = AbortSignal.timeout(natsConnectMs);
    const [line] = await once(createInterface(socket), "line", { signal });
    return /"tls_(required|available)": ?true/.test(line);
  } finally {
    socket.destroy();
  }
}
