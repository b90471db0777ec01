/** Connections of one process that acts for many services and watchers. */
import { Channel } from "../../../lib/core/net/channel.ts";
import { RegistryClient } from "../../../clients/registry_client.ts";

export const connections = 25;
/** Long, because the process may already be busy with its services. */
const connectTimeoutMs = 60_000;

export async function connectedClients(
  url: string,
): Promise<readonly RegistryClient[]> {
  return await Promise.all(
    Array.from({ length: connections }, async () => {
      const channel = await Channel.connect(url, { connectTimeoutMs });
      return new RegistryClient(channel);
    }),
  );
}
