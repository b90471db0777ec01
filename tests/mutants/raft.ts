/** Bugs of kinds that real Raft implementations have had. A simulation that misses one is too weak. */
import type { Mutant } from "./mutant.ts";

const elections: readonly Mutant[] = [{
  name: "raft forgets its vote when it steps down in its term",
  job: "lib/core/cluster/raft/traps",
  edits: [{
    file: "lib/core/cluster/raft/core.ts",
    from: `    if (term !== this.#term) {
      this.#term = term;
      this.#vote = 0;
    }`,
    to: "    this.#term = term;\n    this.#vote = 0;",
  }],
}, {
  name: "raft votes for a candidate whose log is behind",
  job: "raft/scenarios",
  edits: [{
    file: "lib/core/cluster/raft/election.ts",
    from: "if (!free || !core.log.isUpToDate(candidate)) {",
    to: "if (!free) {",
  }],
}, {
  name: "raft counts half of the votes as a majority",
  job: "lib/core/cluster/raft/quorum",
  edits: [{
    file: "lib/core/cluster/raft/quorum.ts",
    from: "const needed = (voters.length >> 1) + 1;",
    to: "const needed = (voters.length + 1) >> 1;",
  }],
}, {
  name: "raft never gives up a hand-over of its lead",
  job: "raft/scenarios",
  edits: [{
    file: "lib/core/cluster/raft/step.ts",
    from: "      core.abortTransfer();\n      maybeAutoLeave(core);",
    to: "      maybeAutoLeave(core);",
  }],
}, {
  name: "raft lets its heartbeats wait for the disk",
  job: "simulation/seeds",
  filter: "sends heartbeats",
  edits: [{
    file: "lib/core/cluster/consensus/driver.ts",
    from: "if (!this.#tickDue) return;",
    to: "if (!this.#tickDue || this.#writing) return;",
  }],
}];

const durability: readonly Mutant[] = [{
  name: "raft writes the vote before its term",
  job: "simulation/seeds",
  filter: "votes once",
  edits: [{
    file: "lib/core/cluster/consensus/driver.ts",
    from:
      "    await store.persist({ hardState, entries, snapshot: manifest });",
    to: `    if (hardState) {
      const before = store.view.initialState().hardState;
      await store.persist({
        hardState: { ...before, vote: hardState.vote },
        entries: [],
        snapshot: undefined,
      });
    }
    await store.persist({ hardState, entries, snapshot: manifest });`,
  }],
}, {
  name: "raft sends its vote before it is durable",
  job: "lib/core/cluster/raft/message",
  edits: [{
    file: "lib/core/cluster/raft/message.ts",
    from: 'return message.type === "MsgVote" || answersFromDisk(message.type);',
    to: `return message.type === "MsgVote" ||
    answersFromDisk(message.type) && message.type !== "MsgVoteResp";`,
  }],
}, {
  name: "raft asks for votes before its own vote is durable",
  job: "lib/core/cluster/raft/message",
  edits: [{
    file: "lib/core/cluster/raft/message.ts",
    from: 'return message.type === "MsgVote" || answersFromDisk(message.type);',
    to: "return answersFromDisk(message.type);",
  }],
}, {
  name: "raft acknowledges entries before they are durable",
  job: "lib/core/cluster/raft/message",
  edits: [{
    file: "lib/core/cluster/raft/message.ts",
    from: 'return message.type === "MsgVote" || answersFromDisk(message.type);',
    to: `return message.type === "MsgVote" ||
    answersFromDisk(message.type) && message.type !== "MsgAppResp";`,
  }],
}, {
  name: "raft counts its own entries before they are durable",
  job: "raft/scenarios",
  edits: [{
    file: "lib/core/cluster/raft/proposal.ts",
    from: '  core.emit("MsgAppResp", core.id).index = log.lastIndex();',
    to: `  core.emit("MsgAppResp", core.id).index = log.lastIndex();
  core.tracker.get(core.id)!.maybeUpdate(log.lastIndex());`,
  }],
}, {
  name: "raft takes the end of one disk write for that of later entries",
  job: "lib/core/cluster/raft/job_queue",
  edits: [{
    file: "lib/core/cluster/raft/job_queue.ts",
    from: "if (last !== undefined && term === core.term) {",
    to: "if (last !== undefined) {",
  }, {
    file: "lib/core/cluster/raft/unstable.ts",
    from:
      "if (index < this.#offset || this.term(index) !== term) return false;",
    to:
      "if (index < this.#offset || this.term(index) === undefined) return false;",
  }],
}, {
  name: "raft stores no vote",
  job: "lib/core/cluster/store/kv_store",
  edits: [{
    file: "lib/core/cluster/store/hard_state.ts",
    from: ".uint64(state.vote)",
    to: ".uint64(0)",
  }],
}, {
  name: "raft does not wait for the disk at all",
  job: "lib/core/cluster/store/kv_store",
  edits: [{
    file: "lib/core/cluster/store/kv_store.ts",
    from: "    await log.write(job, snapshot);",
    to: "    log.write(job, snapshot).catch(() => {});",
  }],
}, {
  name: "raft writes to a disk that another process has taken over",
  job: "lib/core/cluster/store/open_kv_store",
  edits: [{
    file: "lib/core/cluster/store/commit_queue.ts",
    from: `    let atomic = this.#kv.atomic().check({
      key: this.#fence,
      versionstamp: this.#stamp,
    });`,
    to: "    let atomic = this.#kv.atomic();",
  }],
}, {
  name: "raft merges writes without those that later ones replace",
  job: "lib/core/cluster/consensus/persist_queue",
  edits: [{
    file: "lib/core/cluster/consensus/persist_queue.ts",
    from: "      Math.min(entries.length, first.index - entries[0].index),",
    to: "      entries.length,",
  }],
}];

const replication: readonly Mutant[] = [{
  name: "raft commits entries of earlier terms by counting",
  job: "lib/core/cluster/raft/log",
  edits: [{
    file: "lib/core/cluster/raft/log.ts",
    from:
      "if (index <= this.#committed || this.term(index) !== term) return false;",
    to:
      "if (index <= this.#committed || this.term(index) === undefined) return false;",
  }],
}, {
  name: "raft lets a late append cut the log",
  job: "lib/core/cluster/raft/log",
  edits: [{
    file: "lib/core/cluster/raft/log.ts",
    from: `    const at = entries.findIndex(({ index, term }) =>
      !this.matches(index, term)
    );`,
    to:
      "    const at = entries.findIndex(({ index }) => index > this.#committed);",
  }],
}, {
  name: "raft sends a commit index to nodes that may not have its entry",
  job: "raft/scenarios",
  edits: [{
    file: "lib/core/cluster/raft/replication.ts",
    from: "Math.min(progress.match, core.log.committed)",
    to: "core.log.committed",
  }],
}, {
  name: "raft counts half of an even membership as a majority",
  job: "lib/core/cluster/raft/quorum",
  edits: [{
    file: "lib/core/cluster/raft/quorum.ts",
    from: "sorted[count - (count >> 1) - 1]!",
    to: "sorted[count >> 1]!",
  }],
}, {
  name: "raft never opens a full window again",
  job: "lib/core/cluster/raft/inflights",
  edits: [{
    file: "lib/core/cluster/raft/inflights.ts",
    from: "while (this.#count > 0 && this.#indexes[this.#start]! <= index) {",
    to: "while (this.#count > 0 && index < 0) {",
  }],
}, {
  name: "raft waits forever for the answer to a lost probe",
  job: "raft/scenarios",
  edits: [{
    file: "lib/core/cluster/raft/leader.ts",
    from: "  progress.resume();\n  if (progress.match",
    to: "  if (progress.match",
  }],
}];

const memberships: readonly Mutant[] = [{
  name: "raft accepts a second membership change while one is pending",
  job: "raft/scenarios",
  edits: [{
    file: "lib/core/cluster/raft/proposal.ts",
    from:
      "if (change === undefined || pendingConfIndex > core.log.applied) return false;",
    to: "if (change === undefined) return false;",
  }],
}, {
  name:
    "raft accepts a membership change before an entry of its term is committed",
  job: "lib/core/cluster/raft/traps",
  edits: [{
    file: "lib/core/cluster/raft/core.ts",
    from: "this.pendingConfIndex = this.log.lastIndex();",
    to: "this.pendingConfIndex = 0;",
  }],
}, {
  name: "raft loses the membership when the log is compacted",
  job: "simulation/seeds",
  filter: "compacted log",
  edits: [{
    file: "lib/core/cluster/consensus/applier.ts",
    from: "{ index, term: view.term(index), confState: this.#confState }",
    to:
      "{ index, term: view.term(index), confState: view.initialState().confState }",
  }],
}, {
  name: "raft counts learners as voters",
  job: "lib/core/cluster/raft/tracker",
  edits: [{
    file: "lib/core/cluster/raft/tracker.ts",
    from: "    return jointCommitted(voters, votersOutgoing, reached);",
    to:
      "    return jointCommitted([...voters, ...this.#membership.learners], votersOutgoing, reached);",
  }],
}, {
  name: "raft commits with one half of a joint membership",
  job: "lib/core/cluster/raft/quorum",
  edits: [{
    file: "lib/core/cluster/raft/quorum.ts",
    from: "    : Math.min(index, majorityCommitted(outgoing, reached));",
    to: "    : index;",
  }],
}, {
  name: "raft refuses a leader that joined while it was away",
  job: "lib/core/cluster/consensus/raft_peer",
  edits: [{
    file: "lib/core/cluster/consensus/raft_peer.ts",
    from: "memberAt > this.#driver.applied;",
    to: "false;",
  }],
}];

const reads: readonly Mutant[] = [{
  name: "raft answers reads before an entry of its term is committed",
  job: "lib/core/cluster/raft/traps",
  edits: [{
    file: "lib/core/cluster/raft/leader.ts",
    from: "if (committedInTerm(core)) {",
    to: "if (core.term > 0) {",
  }],
}, {
  name: "raft answers reads without checking that it still leads",
  job: "lib/core/cluster/raft/leader",
  edits: [{
    file: "lib/core/cluster/raft/leader.ts",
    from: "id === core.id ? Infinity : reads.answeredBy(id)",
    to: "Infinity",
  }],
}, {
  name:
    "raft takes the answer to a cancelled read check for one to the next check",
  job: "lib/core/cluster/consensus/reads",
  edits: [{
    file: "lib/core/cluster/consensus/reads.ts",
    from:
      "if (asked === undefined || !sameBytes(context, asked.context)) return;",
    to: "if (asked === undefined) return;",
  }],
}, {
  name: "raft lets a read join an earlier read check",
  job: "lib/core/cluster/consensus/reads",
  edits: [{
    file: "lib/core/cluster/consensus/reads.ts",
    from: "  add(reader: Reader): void {\n    this.#waiting.push(reader);",
    to: `  add(reader: Reader): void {
    ((this.#asked?.readers ?? this.#waiting) as Reader[]).push(reader);`,
  }],
}, {
  name: "raft answers a read before its index is applied",
  job: "lib/core/cluster/consensus/reads",
  edits: [{
    file: "lib/core/cluster/consensus/reads.ts",
    from:
      "this.#confirmed[0] !== undefined && this.#confirmed[0].index <= index",
    to: "this.#confirmed[0] !== undefined",
  }],
}];

const state: readonly Mutant[] = [{
  name: "raft applies a repeated request twice",
  job: "lib/core/cluster/consensus/replicated",
  edits: [{
    file: "lib/core/cluster/consensus/replicated.ts",
    from: "if (known !== undefined) {",
    to: "if (known !== undefined && entry.index < 0) {",
  }],
}, {
  name: "raft leaves the applied requests out of its snapshots",
  job: "lib/core/cluster/consensus/replicated",
  edits: [{
    file: "lib/core/cluster/consensus/replicated.ts",
    from: "requests: this.#requests.entries(),",
    to: "requests: [],",
  }],
}, {
  name: "raft leaves its time out of its snapshots",
  job: "lib/core/cluster/consensus/replicated",
  edits: [{
    file: "lib/core/cluster/consensus/replicated.ts",
    from: "      atMs: this.#atMs,\n      level",
    to: "      atMs: 0,\n      level",
  }],
}, {
  name: "raft installs a snapshot and keeps its old state",
  job: "simulation/seeds",
  filter: "installed snapshot",
  edits: [{
    file: "lib/core/cluster/consensus/driver.ts",
    from: "      install();\n",
    to: "",
  }],
}];

export const raftMutants: readonly Mutant[] = [
  ...elections,
  ...durability,
  ...replication,
  ...memberships,
  ...reads,
  ...state,
];
