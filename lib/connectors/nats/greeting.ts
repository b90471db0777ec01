/** Reads the line with which a NATS server greets, and sends nothing. */
import { connect } from "node:net";
import { createInterface } from "node:readline";
import { errors } from "@nats-io/transport-node";
import { bareHost } from "../../base/address_forms.ts";
import { natsConnectMs } from "./limits.ts";

export const closedBeforeGreeting =
  "the server closed the connection before its greeting";

/** `server` is a `host:port`. Rejects if it does not greet in time. */
export async function offersTls(server: string): Promise<boolean> {
  const { hostname, port } = new URL(`nats://${server}`);
  const socket = connect({ host: bareHost(hostname), port: Number(port) });
  const { promise, resolve, reject } = Promise.withResolvers<string>();
  const timer = setTimeout(
    () => reject(new errors.TimeoutError()),
    natsConnectMs,
  );
  createInterface(socket)
    .on("line", resolve)
    .on("error", reject)
    .on("close", () => reject(new Error(closedBeforeGreeting)));
  try {
    return /"tls_(required|available)": ?true/.test(await promise);
  } finally {
    clearTimeout(timer);
    socket.destroy();
  }
}
