/**
 * Reads the first members of a cluster, and the addresses of its nodes, from the options of a node.
 * These may state an address twice, but not differently.
 */
import { routerUrl } from "../../base/address_forms.ts";
import { invalidArgument } from "../../base/errors.ts";
import { integerOption, requiredObject } from "../../base/options.ts";
import type { RouterServerOptions } from "../router_options.ts";

/** A first member of a cluster. */
export interface FirstMember {
  readonly id: number;
  /** URL that the other nodes dial. */
  readonly address: string;
}

/** Hosts that mean every interface. */
export const anyHosts: readonly string[] = ["0.0.0.0", "[::]"];

/** The first members, sorted by id. For a node that joins or is alone: only itself. */
export function membersOf(
  options: RouterServerOptions,
  nodeId: number,
): FirstMember[] {
  const { join = [], advertiseAddr, raftAddr } = options;
  const peers = Object.entries(requiredObject("peers", options.peers ?? {}));
  if (peers.length > 0 && join.length > 0) {
    throw invalidArgument(
      "join",
      'must not be set together with "peers": a node either starts a cluster or joins one',
      join.join(", "),
    );
  }
  const members = peers.map(([id, address]) => ({
    id: integerOption(`peers.${id}`, Number(id), 0, 1),
    address: dialled(`peers.${id}`, address, options),
  })).sort((a, b) => a.id - b.id);
  if (members.length > 0) {
    return reached(withThisNode(members, nodeId), nodeId, options);
  }
  const joins = join.length > 0 || (options.founders ?? []).length > 0;
  const own = advertiseAddr ?? (joins ? raftAddr : undefined);
  if (own === undefined) {
    if (!joins) return [{ id: nodeId, address: "" }];
    throw invalidArgument(
      "advertiseAddr",
      "must be set for a node that joins, so that the others can reach it",
      undefined,
    );
  }
  return [{
    id: nodeId,
    address: dialled("advertiseAddr", own, options),
  }];
}

/** The URL that the other nodes dial. A host that means every interface cannot be dialled. */
function dialled(
  name: string,
  address: string,
  options: RouterServerOptions,
): string {
  const url = routerUrl(name, address, schemeOf(options));
  if (!anyHosts.includes(new URL(url).hostname)) return url;
  throw invalidArgument(
    name,
    "must be an address that the other nodes can dial",
    address,
  );
}

/** The address of this node must not differ between the options. */
function reached(
  members: FirstMember[],
  nodeId: number,
  options: RouterServerOptions,
): FirstMember[] {
  const { advertiseAddr } = options;
  const own = members.find(({ id }) => id === nodeId)!.address;
  if (
    advertiseAddr === undefined ||
    routerUrl("advertiseAddr", advertiseAddr, schemeOf(options)) === own
  ) return members;
  throw invalidArgument(
    "advertiseAddr",
    `must be the address of this node in "peers", which is ${own}`,
    advertiseAddr,
  );
}

function withThisNode(members: FirstMember[], nodeId: number): FirstMember[] {
  if (members.some(({ id }) => id === nodeId)) return members;
  throw invalidArgument(
    "peers",
    `must include this node, which is ${nodeId}`,
    members.map(({ id }) => id).join(", "),
  );
}

/** URLs of the routers that a new node asks to join. */
export function joinUrls(options: RouterServerOptions): string[] {
  return (options.join ?? []).map((address) =>
    routerUrl("join", address, schemeOf(options))
  );
}

/** URLs of the founders. They replace the options that give a node its id and its first members. */
export function founderUrls(options: RouterServerOptions): string[] {
  const { founders = [], nodeId, peers = {}, join = [] } = options;
  const urls = founders.map((each) => dialled("founders", each, options));
  if (urls.length === 0) return urls;
  if (![1, 3, 5].includes(urls.length) || new Set(urls).size < urls.length) {
    const rule = "must be 1, 3 or 5 different addresses";
    throw invalidArgument("founders", rule, founders.join());
  }
  const others = { nodeId, peers: Object.values(peers)[0], join: join[0] };
  for (const [name, value] of Object.entries(others)) {
    if (value === undefined) continue;
    const rule =
      'must not be set together with "founders": the cluster gives out the ids, and a data directory keeps its own';
    throw invalidArgument(name, rule, value);
  }
  return urls;
}

/** All nodes of a cluster have TLS, or none has. */
function schemeOf({ settings }: RouterServerOptions): "http" | "https" {
  return settings?.grpc?.tls ? "https" : "http";
}
