/** Removed guards of `conveyor recover`, and of the gates that keep a second cluster out. */
import type { Mutant } from "./mutant.ts";

const remains = "lib/router/recovery/remains.ts";
const gate = "lib/core/cluster/consensus/peer_gate.ts";
const ofStore = "lib/router/recovery/remains";
const ofGate = "lib/core/cluster/consensus/peer_gate";

function mutant(
  name: string,
  job: string,
  [file, from, to]: readonly [string, string, string],
): Mutant {
  return { name: `a recovery ${name}`, job, edits: [{ file, from, to }] };
}

export const recoveryMutants: readonly Mutant[] = [
  mutant("drops entries that may have been acked", ofStore, [
    remains,
    "view.entries(applied + 1, lastIndex + 1, Infinity)",
    "view.entries(applied + 1, commit + 1, Infinity)",
  ]),
  mutant("uses generations again", ofStore, [
    remains,
    "state.skipCommands(lostCommandsMax);",
    "",
  ]),
  mutant("uses sequence numbers again", ofStore, [
    remains,
    "skipSequenceNumbers(state);",
    "",
  ]),
  mutant("uses node ids again", ofStore, [
    remains,
    "skipped, nodeId]",
    "nodeId]",
  ]),
  mutant("keeps the id of the lost cluster on the disk", ofStore, [
    "lib/core/cluster/store/kv_log.ts",
    "if (identity) this.batch.set(identityKey, identity);",
    "",
  ]),
  mutant("forgets the dead letters of the lost members", ofStore, [
    "lib/router/dead_letters/letter_reports.ts",
    "=== foundingId(clusterId)",
    "=== clusterId",
  ]),
  mutant("follows an old order", "lib/router/recovery/orders", [
    "lib/router/recovery/orders.ts",
    "systemClock.nowMs() < order.untilMs",
    "true",
  ]),
  mutant(
    "shuts out a cluster that has a leader",
    "lib/router/recovery/recovery",
    [
      "lib/router/recovery/recovery.ts",
      "if (leader) throw hasLeader(leader.nodeId);",
      "",
    ],
  ),
  mutant(
    "shuts out a majority in an election",
    "lib/router/recovery/recovery",
    [
      "lib/router/recovery/recovery.ts",
      "if (2 * left.length <= voters.length) continue;",
      "continue;",
    ],
  ),
  mutant("lets an old member run that dials", ofGate, [
    gate,
    "if (replaces(own.clusterId, clusterId)) {",
    "if (false) {",
  ]),
  mutant("lets an old member run that is dialled", ofGate, [
    gate,
    "replaces(clusterId, own.clusterId)",
    "false",
  ]),
  mutant(
    "is forgotten when an old member restarts",
    "integration/recovery/recover",
    [
      "lib/router/recovery/start_recovery.ts",
      "if (await wasReplaced(dataDir, store)) gate.onReplaced?.();",
      "",
    ],
  ),
];
