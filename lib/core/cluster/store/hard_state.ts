/**
 * The state record of a store: Raft's hard state (term, vote and commit index), the bounds of the
 * log, and the live snapshot. So a node keeps its vote over a restart. Each change is one write of
 * this record, as part of a commit. Other data in the store is valid only if this record refers to it.
 */
import type { HardState } from "../raft/types.ts";
import { openRecord, readInteger, recordKind, seal, unseal } from "./record.ts";

export interface StateRecord extends HardState {
  /** Index of the first entry in the log. */
  readonly firstIndex: number;
  /** Term of the entry before the first one; 0 if the first index is 1. */
  readonly baseTerm: number;
  /** Index of the last entry; `firstIndex - 1` if the log is empty. */
  readonly lastIndex: number;
  /** Checksum of the last block; 0 if there is none. */
  readonly lastBlock: number;
  /** Number of the live snapshot; 0 if there is none. */
  readonly snapshotId: number;
}

/** The state of an empty store. */
export const emptyState: StateRecord = {
  term: 0,
  vote: 0,
  commit: 0,
  firstIndex: 1,
  baseTerm: 0,
  lastIndex: 0,
  lastBlock: 0,
  snapshotId: 0,
};

/** Its value while a store is being created. Until then, nothing in the store counts. */
export const setUpMark: Uint8Array = new Uint8Array(0);

/** Its value while a store is being emptied. Only the identity counts then. */
export const emptyingMark: Uint8Array = new TextEncoder().encode("emptying");

export function isEmptyingMark(value: Uint8Array): boolean {
  return value.toHex() === emptyingMark.toHex();
}

export function isSetUpMark(value: Uint8Array): boolean {
  return value.length === 0;
}

export function encodeState(state: StateRecord): Uint8Array {
  return seal(
    openRecord(recordKind.hardState)
      .uint64(state.term)
      .uint64(state.vote)
      .uint64(state.commit)
      .uint64(state.firstIndex)
      .uint64(state.baseTerm)
      .uint64(state.lastIndex)
      .fixed32(state.lastBlock)
      .uint64(state.snapshotId),
  );
}

export function decodeState(sealed: Uint8Array): StateRecord {
  return unseal(recordKind.hardState, sealed, (body) => ({
    term: readInteger(body),
    vote: readInteger(body),
    commit: readInteger(body),
    firstIndex: readInteger(body),
    baseTerm: readInteger(body),
    lastIndex: readInteger(body),
    lastBlock: body.fixed32(),
    snapshotId: readInteger(body),
  }));
}
