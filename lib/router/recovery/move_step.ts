// Pure
/**
 * Decides whether a data directory that starts at another address has moved, or is a copy. The original
 * may be restarting, so its silence counts only after a while.
 */
import type {
  GreetResponse,
  StatusResponse,
} from "../../../proto/messages/cluster.ts";
import { foundingId, replaces } from "../../core/cluster/consensus/lineage.ts";
import type { Member } from "../../core/cluster/consensus/members.ts";
import type { NodeIdentity } from "../../core/cluster/store/store.ts";

/** The router that starts. */
export interface Mover extends NodeIdentity {
  readonly run: string;
  readonly address: string;
  /** Its address as its directory has it. */
  readonly home: string;
  /** The other members, as its directory has them. */
  readonly others: readonly Member[];
  /** The addresses of other routers in `--founders` or `--peers`. */
  readonly named: readonly string[];
}

/** What the addresses in the directory have answered. */
export interface Answers {
  readonly atHome: Pick<GreetResponse, "run" | "nodeId"> | undefined;
  readonly statuses: readonly Pick<
    StatusResponse,
    "clusterId" | "nodeId" | "nodes" | "leader"
  >[];
  /** The answers at `named`. Those may be other names of the members. */
  readonly atNamed: readonly Pick<StatusResponse, "clusterId">[];
}

export type MoveStep =
  | { readonly kind: "start" }
  | { readonly kind: "copy" }
  | { readonly kind: "wait"; readonly reason: string };

export function moveStep(
  own: Mover,
  { atHome, statuses, atNamed }: Answers,
  hasWaited: boolean,
): MoveStep {
  const { home, others, named } = own, id = BigInt(own.nodeId);
  // The old address is another name of this router.
  if (atHome?.run === own.run) return { kind: "start" };
  const cluster = statuses.filter(({ clusterId }) =>
    foundingId(clusterId) === foundingId(own.clusterId)
  );
  if (cluster.some(({ nodeId }) => nodeId === id)) return { kind: "copy" };
  const listed = cluster.flatMap(({ nodes }) => nodes);
  const isExpected = listed.some(({ nodeId, address }) =>
    nodeId === id && isSameAddress(address, own.address)
  );
  if (isExpected) return { kind: "start" };
  const namesCluster = named.length === 0 ||
    atNamed.some(({ clusterId }) =>
      cluster.some((it) => it.clusterId === clusterId)
    ) ||
    named.some((url) => listed.some((it) => isSameAddress(it.address, url)));
  // A recovery can leave routers behind, which never get a leader again.
  const runs = cluster.some(({ clusterId, leader }) =>
    leader !== undefined || !replaces(own.clusterId, clusterId)
  );
  if (runs && !namesCluster) {
    const running = listed.map(({ address }) => address);
    return wait(
      `its directory belongs to the cluster at ${
        [...new Set(running)].join()
      }, which runs, and which its options do not name`,
    );
  }
  const isHomeTaken = atHome !== undefined && atHome.nodeId !== id;
  if (hasWaited || isHomeTaken || others.length === 0) return { kind: "start" };
  return wait(
    `its directory ran at ${home}, and may be a copy of a router that is restarting there`,
  );
}

/** TLS may have been turned on or off since an address was stored. */
export function isSameAddress(one: string, other: string): boolean {
  return one.replace(/^https?/, "") === other.replace(/^https?/, "");
}

function wait(reason: string): MoveStep {
  return { kind: "wait", reason };
}
