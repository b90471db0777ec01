/**
 * Refuses changes of the members that would cost the cluster its majority. A majority of the new
 * voters must have answered the leader lately. Raft itself is safe without this rule. But a cluster
 * without a majority can neither decide nor undo the change. The rule applies to requests of
 * operators, so it is here and not in the Raft core.
 */
import { Code, ConveyorError } from "../../../base/errors.ts";
import { nextMembership } from "../../../core/cluster/raft/membership.ts";
import type {
  ConfChangeSingle,
  Status,
} from "../../../core/cluster/raft/types.ts";

/**
 * Why `change` is refused, by the leader's `status`. Removing a node that does not answer is always
 * allowed, as it brings the cluster closer to a majority.
 */
export function quorumRefusal(
  status: Status,
  change: ConfChangeSingle,
): ConveyorError | undefined {
  const next = nextMembership(status, {
    version: 2,
    transition: "auto",
    changes: [change],
    context: new Uint8Array(0),
  });
  if ("rule" in next) {
    const isLast = change.type === "removeNode" &&
      status.voters.every((id) => id === change.nodeId);
    // The Raft core refuses other invalid changes.
    return isLast ? needed(change, onlyVoter) : undefined;
  }
  const { voters } = next;
  const spare = spareVoters(status, voters);
  if (spare >= 0 || spare >= spareVoters(status, status.voters)) {
    return undefined;
  }
  const silent = voters.filter((id) => !answers(status, id));
  const one = silent.length === 1 ? "it" : "one";
  return needed(
    change,
    `a majority of ${nodes(voters)}, the remaining voters, must answer, ` +
      `and ${nodes(silent)} did not lately; restart ${one}, or remove ${one} ` +
      "first",
  );
}

const onlyVoter =
  "it is the only voter; add another node and give it a vote first";

/** Number of answering nodes beyond a majority of `voters`; negative if they are too few. */
function spareVoters(status: Status, voters: readonly number[]): number {
  const answering = voters.filter((id) => answers(status, id)).length;
  return answering - (Math.floor(voters.length / 2) + 1);
}

function answers({ id: own, peers }: Status, id: number): boolean {
  return id === own ||
    peers.some((peer) => peer.id === id && peer.recentActive);
}

function needed({ nodeId }: ConfChangeSingle, reason: string): ConveyorError {
  return new ConveyorError(
    Code.FailedPrecondition,
    `Cannot remove node ${nodeId}: ${reason}`,
  );
}

function nodes(ids: readonly number[]): string {
  return `${ids.length === 1 ? "node" : "nodes"} ${ids.join(", ")}`;
}
