/**
 * Makes a cluster from what one store has left. The whole log becomes one snapshot, whose only member
 * is this node. One commit installs it together with the new cluster id, so a crash leaves the old
 * state or the recovered one.
 */
import {
  checkpointOf,
  cursorIn,
  isHostedCursor,
} from "../../sdk/cursors/cursor_store.ts";
import { cursorNumbers } from "../../sdk/cursors/limits.ts";
import { recoveredId } from "../../core/cluster/consensus/lineage.ts";
import type { Member } from "../../core/cluster/consensus/members.ts";
import { Replicated } from "../../core/cluster/consensus/replicated.ts";
import { noBytes } from "../../core/cluster/raft/message.ts";
import { encodeCommand } from "../../core/cluster/state/command.ts";
import { State } from "../../core/cluster/state/state.ts";
import type { StateEvent } from "../../core/cluster/state/types.ts";
import type { KvStore } from "../../core/cluster/store/kv_store.ts";
import { decodeManifest } from "../../core/cluster/store/manifest.ts";
import type {
  RaftStore,
  SnapshotManifest,
} from "../../core/cluster/store/store.ts";

/** How far a recovery raises the log index, the term and the number of commands. */
const lostCommandsMax = 1_000_000_000;
/** A recovery skips the sequence numbers of this many reads of each partition. */
const lostReadsMax = 1_000n;
/** A recovery skips at least this many node ids. After three members, the next id is 1001. */
const lostNodeIdsMax = 500;

/** The state at the end of a store's log. */
export interface Remains {
  readonly state: State;
  readonly replicated: Replicated<StateEvent>;
  readonly lastIndex: number;
  /** The other members, also those whose removal may not be committed. */
  readonly others: readonly Member[];
}

/** Applies the entries after the commit index too, because the lost leader may have acked them. */
export async function remainsOf(store: RaftStore): Promise<Remains> {
  const { view, identity: { nodeId } } = store;
  const { applied, hardState: { commit } } = view.initialState();
  const lastIndex = view.lastIndex();
  const entries = applied < lastIndex
    ? view.entries(applied + 1, lastIndex + 1, Infinity)
    : [];
  const state = new State(), replicated = new Replicated(state);
  if (applied > 0) {
    const chunks = store.readSnapshot(decodeManifest(view.snapshot()!.data));
    (await replicated.restoring(chunks))();
  }
  const others = new Map<number, Member>();
  const noteMembers = (): void => {
    for (const member of replicated.members.list()) {
      if (!member.removed && member.id !== nodeId) {
        others.set(member.id, member);
      }
    }
  };
  for (const entry of entries) {
    if (entry.index === commit + 1) noteMembers();
    const effect = replicated.apply(entry);
    if (effect.kind === "unreadable") throw effect.error;
  }
  noteMembers();
  return { state, replicated, lastIndex, others: [...others.values()] };
}

/** Stores the snapshot of the recovered cluster. It counts once it is installed. `mark` is random. */
export function stageRecovery(
  store: KvStore,
  { state, replicated, lastIndex }: Remains,
  mark: string,
): Promise<SnapshotManifest> {
  const { clusterId, nodeId } = store.identity;
  const { members } = replicated;
  // The lost members may have gone on. No number that they have used may be used again.
  const highest = Math.max(nodeId, members.list().at(-1)?.id ?? 0);
  const round = 2 * lostNodeIdsMax;
  const skipped = Math.ceil((highest + lostNodeIdsMax) / round) * round;
  state.skipCommands(lostCommandsMax);
  skipSequenceNumbers(state);
  for (const id of [...members.list().map(({ id }) => id), skipped, nodeId]) {
    const type = id === nodeId ? "addNode" : "removeNode";
    members.apply({
      version: 1,
      change: { type, nodeId: id },
      context: noBytes,
    }, "");
  }
  const term = store.view.initialState().hardState.term + lostCommandsMax;
  // The timeline then shows a former member which of its entries are lost.
  replicated.apply({
    index: lastIndex + 1,
    term,
    type: "normal",
    data: noBytes,
  });
  return store.stageAs(recoveredId(clusterId, mark), replicated.snapshot(), {
    index: lastIndex + lostCommandsMax,
    term,
    confState: {
      voters: [nodeId],
      votersOutgoing: [],
      learners: [],
      learnersNext: [],
      autoLeave: false,
    },
  });
}

/** Installs the staged snapshot in a store on which no node runs. */
export function installAtRest(
  store: RaftStore,
  snapshot: SnapshotManifest,
): Promise<void> {
  const hardState = { term: snapshot.term, vote: 0, commit: snapshot.index };
  return store.persist({ hardState, entries: [], snapshot });
}

/** A sink may drop a record whose number it knows, so each cursor gives up the numbers of lost reads. */
function skipSequenceNumbers(state: State): void {
  for (const checkpoint of state.checkpoints.under("")) {
    const saved = cursorIn(checkpoint);
    if (!saved) continue;
    const reserved = saved.reserved + lostReadsMax * cursorNumbers;
    const { serviceId, createdAtMs: atMs } = checkpoint;
    const saveCheckpoint = checkpointOf(
      serviceId,
      0,
      { ...saved, reserved },
      isHostedCursor(checkpoint),
    );
    state.apply(encodeCommand({ saveCheckpoint }), { atMs });
  }
}
