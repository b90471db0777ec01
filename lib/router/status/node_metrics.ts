/** Metrics of a node's role in its cluster, and of its dead letters. */
import { type Metric, single } from "../../core/monitoring/sample.ts";

export interface KnownCluster {
  /** Node id of the leader; 0 if there is none. */
  readonly role: { readonly lead: number };
  readonly members: readonly { readonly removed: boolean }[];
  readonly appliedIndex: number;
}

export interface KnownLetters {
  readonly count: number;
  readonly bytes: number;
}

/** The current metrics. */
export function* nodeMetrics(
  nodeId: number,
  { role, members, appliedIndex }: KnownCluster,
  letters: KnownLetters,
): Generator<Metric, void, void> {
  const gauges: readonly [name: string, help: string, value: number][] = [
    [
      "leader_known",
      "Whether the node knows the leader: 1 or 0.",
      role.lead === 0 ? 0 : 1,
    ],
    [
      "leads",
      "Whether the node is the leader: 1 or 0.",
      role.lead === nodeId ? 1 : 0,
    ],
    [
      "members",
      "Nodes of the cluster.",
      members.filter((it) => !it.removed).length,
    ],
    [
      "applied_index",
      "Index of the last log entry that the node has applied.",
      appliedIndex,
    ],
    ["dead_letters", "Dead letters stored on the node.", letters.count],
    [
      "dead_letter_bytes",
      "Bytes of dead letters stored on the node.",
      letters.bytes,
    ],
  ];
  for (const [name, help, value] of gauges) {
    yield single(`conveyor_${name}`, "gauge", help, value);
  }
}
