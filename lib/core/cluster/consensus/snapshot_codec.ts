/**
 * Converts snapshots of the Raft core, without their chunks, to bytes of
 * `conveyor.cluster.RaftSnapshot` and back. They are rare, so the general codec is fast enough.
 */
import type { Codec } from "../../../../proto/codec.ts";
import type {
  RaftMembership,
  RaftSnapshot,
} from "../../../../proto/messages/cluster.ts";
import { codecNamed } from "../../../../proto/schema.ts";
import { invalidArgument } from "../../../base/errors.ts";
import type { ConfState, Snapshot } from "../raft/types.ts";
import { exactNumber } from "./exact_number.ts";

const codec: Codec<RaftSnapshot> = codecNamed("conveyor.cluster.RaftSnapshot");

/** Encodes a snapshot. */
export function encodeSnapshot(snapshot: Snapshot): Uint8Array {
  const { confState } = snapshot;
  return codec.encode({
    index: BigInt(snapshot.index),
    term: BigInt(snapshot.term),
    membership: {
      voters: confState.voters.map(BigInt),
      votersOutgoing: confState.votersOutgoing.map(BigInt),
      learners: confState.learners.map(BigInt),
      learnersNext: confState.learnersNext.map(BigInt),
      autoLeave: confState.autoLeave,
    },
    data: snapshot.data,
  });
}

/** Decodes a snapshot. */
export function decodeSnapshot(bytes: Uint8Array): Snapshot {
  const { index, term, membership, data } = codec.decode(bytes);
  if (!membership) {
    throw invalidArgument("snapshot.membership", "must be set", membership);
  }
  return {
    index: exactNumber("snapshot.index", index),
    term: exactNumber("snapshot.term", term),
    confState: confStateOf(membership),
    data,
  };
}

function confStateOf(membership: RaftMembership): ConfState {
  const ids = (list: readonly bigint[]): number[] =>
    list.map((id) => exactNumber("snapshot.membership", id));
  return {
    voters: ids(membership.voters),
    votersOutgoing: ids(membership.votersOutgoing),
    learners: ids(membership.learners),
    learnersNext: ids(membership.learnersNext),
    autoLeave: membership.autoLeave,
  };
}
