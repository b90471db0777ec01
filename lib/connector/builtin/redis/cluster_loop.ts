/** Finds a sink that reaches the stream of its source through another node. The options alone cannot show that. */
import { lookup } from "node:dns/promises";
import type { Redis } from "ioredis";
import { bareHost } from "../../../base/address_forms.ts";
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import { hostOf } from "../../option.ts";
import { hasReference } from "../../references/secret_references.ts";
import { isReply } from "./connection.ts";
import { type RedisOptions, redisPort } from "./definition.ts";
import { addressOf, nodeAddresses } from "./redirect.ts";

/** Throws FailedPrecondition. Secrets in `sinks` are not resolved. */
export async function requireNoLoop(
  redis: Redis,
  { stream, url }: RedisOptions,
  sinks: readonly RedisOptions[],
): Promise<void> {
  const written = sinks.filter((sink) => sink.stream === stream)
    .flatMap(givenAddresses);
  if (written.length === 0) return;
  const lines = await redis.cluster("NODES").catch((error) => {
    // The server is in no cluster, or the login lacks the right.
    if (!isReply(error)) throw error;
    return "";
  });
  const nodes = nodeAddresses(`${lines}`, hostOf(url, redisPort));
  for (const address of nodes.length > 0 ? written : []) {
    const forms = await formsOf(address);
    if (!forms.some((form) => nodes.includes(form))) continue;
    throw new ConveyorError(
      Code.FailedPrecondition,
      `The sink writes into its own source, because ${address} is a node of the same Redis Cluster. So each record would come back without end: choose another "stream" than ${
        quote(stream)
      }`,
    );
  }
}

function givenAddresses({ url, nodes = [] }: RedisOptions): string[] {
  const bare = url.replace(/(?<=:\/\/).*@/, "");
  return [...URL.canParse(bare) ? [hostOf(bare, redisPort)] : [], ...nodes]
    .filter((address) => !hasReference(address));
}

/** A cluster usually knows its nodes by their IP addresses, and a user by their names. */
async function formsOf(address: string): Promise<string[]> {
  const colon = address.lastIndexOf(":");
  const port = Number(address.slice(colon + 1));
  const found = await lookup(bareHost(address.slice(0, colon)), { all: true })
    .catch(() => []);
  return [address, ...found.map((ip) => addressOf(ip.address, port, address))];
}
