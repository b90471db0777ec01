/** Removed guards against older disks and clones. */
import type { Mutant } from "./mutant.ts";

const consensus = "core/cluster/consensus", recovery = "router/recovery";
const guard = `${consensus}/history_guard`;

type Bug = readonly [name: string, file: string, from: string, to: string];

function caughtBy(job: string, filter: string, ...bugs: Bug[]): Mutant[] {
  return bugs.map(([name, file, from, to]) => ({
    name: `disks: ${name}`,
    edits: [{ file: `lib/${file}.ts`, from, to }],
    job,
    filter,
  }));
}

const pods = "simulation/pods/copies";

export const diskMutants: readonly Mutant[] = [
  ...caughtBy("integration/recovery/disk_copies", "a fixed member", [
    "a member of the lost history stays out",
    `${consensus}/raft_peer`,
    "hasLost ?",
    "false ?",
  ]),
  ...caughtBy(pods, "one older disk", [
    "request ids come again",
    `${consensus}/metadata_node`,
    "nodeId, run)",
    "nodeId, store.incarnation)",
  ], [
    "the leader relies on forgotten acks",
    `${consensus}/raft_peer`,
    "node.reportOlderLog(nodeId)",
    "node",
  ]),
  ...caughtBy(pods, "a survivor", [
    "terms come again",
    `${consensus}/term_steps`,
    "1 + Math.floor(this.#random() * termStepMax)",
    "1",
  ], [
    "Hellos have no timeline",
    `${consensus}/raft_peer`,
    "timeline: this.history.timeline,",
    "",
  ], [
    "the loser stays out",
    guard,
    "driver.fail(new OtherHistoryError(from));",
    "",
  ], [
    "older disks outvote a survivor that runs",
    guard,
    "!this.#wouldLoseEntries(message)",
    "true",
  ], [
    "a snapshot has no timeline",
    `${consensus}/replicated`,
    "this.#timeline = timeline;",
    "",
  ]),
  ...caughtBy(pods, "clones", [
    "a clone is believed",
    `${consensus}/peer_runs`,
    "answer?.run === run && (secretDigest ?? expected) === expected",
    "true",
  ], [
    "a member that runs is moved",
    "router/members/steward",
    "if (stillRuns) {",
    "if (false) {",
  ]),
  ...caughtBy(`lib/${consensus}/raft_peer`, "receive()", [
    "a leader without applied entries is followed",
    guard,
    "this.#isContradicted(message, own)",
    "false",
  ], [
    "a heartbeat commits forgotten entries",
    guard,
    "isSafe ? message",
    "true ? message",
  ]),
  ...caughtBy(`lib/${consensus}/persist_queue`, "idle", [
    "the last commit stays off the disk",
    `${consensus}/persist_queue`,
    "this.#idleTicks >= this.#idleTicksMax",
    "false",
  ]),
  ...caughtBy(`lib/${consensus}/peer_gate`, "recovered copy", [
    "a recovered copy shuts its original out",
    `${consensus}/peer_gate`,
    "this.#originalRuns(hello, own)",
    "false",
  ]),
  ...caughtBy(`lib/${recovery}/move_step`, "a directory", [
    "a copy starts beside its original",
    `${recovery}/move_step`,
    'return { kind: "copy" }',
    'return { kind: "start" }',
  ], [
    "a copy does not wait for a restart",
    `${recovery}/move_step`,
    "hasWaited ||",
    "true ||",
  ], [
    "a drill starts beside a cluster",
    `${recovery}/move_step`,
    "!namesCluster",
    "false",
  ]),
  ...caughtBy(`lib/${recovery}/former_cluster`, "a recovered", [
    "a running drill shuts out its original",
    `${recovery}/former_cluster`,
    "this.#original = survivor.address",
    "{}",
  ], [
    "a running drill does not wait for a restart",
    `${recovery}/former_cluster`,
    "< patienceMs",
    "< 0",
  ]),
  ...caughtBy(`lib/${recovery}/losses`, "lossesOf", [
    "lost dead letters leave no gap",
    `${recovery}/losses`,
    "missing > 0",
    "false",
  ], [
    "a later change hides a lost one",
    `${recovery}/losses`,
    "forkMs ?? changedAtMs",
    "changedAtMs",
  ]),
  ...caughtBy("integration/recovery/disk_copies", "a copy stops", [
    "a copy forgets its original",
    `${recovery}/copies`,
    "=== noteOf(store)",
    '=== ""',
  ]),
];
