/**
 * A restore of a snapshot, in parts. Each part is a command, so every node receives it and builds
 * the new state from it. The last part replaces the present state in one step. Until then the
 * restore changes nothing. Snapshots that are taken during the restore include its parts. Each part
 * renews the lease of the restore, so an abandoned restore is removed.
 */
import { Code, ConveyorError } from "../../../base/errors.ts";
import { restoreBytesMax } from "../limits.ts";
import type { HeldLease } from "../registry/lease.ts";
import {
  type BeginRestore,
  type CancelRestore,
  type FinishRestore,
  LeaseKind,
  type LeaseRef,
  type RestorePart,
  type SnapshotEntry,
} from "../../../../proto/messages/state.ts";
import type { CheckpointsView } from "./checkpoints.ts";
import { badId, done, noRoomFor, refuse } from "./rules.ts";
import { StateBuilder } from "./state_builder.ts";
import type { Tables } from "./tables.ts";
import type {
  Aggregate,
  Outcome,
  Refused,
  SnapshotEntries,
  StateEvent,
} from "./types.ts";

/** Time without the next part after which a restore is cancelled, as its node has probably died. */
export const restoreIdleMs = 60_000;

/** The parts received so far, and the state built from them. */
export class Restoring implements Aggregate {
  readonly #emptyTables: () => Tables;
  #restoreId = "";
  /** Entries of a higher level are refused, because not every member knows them. */
  #level = 0;
  #parts: Uint8Array[] = [];
  #bytes = 0;
  #builder: StateBuilder | undefined;

  constructor(emptyTables: () => Tables) {
    this.#emptyTables = emptyTables;
  }

  begin({ restoreId, level }: BeginRestore): Outcome {
    const bad = badId("restore_id", restoreId);
    if (bad) return bad;
    this.#reset(restoreId, level);
    return done([this.#renewed()]);
  }

  part({ restoreId, part, data }: RestorePart): Outcome {
    const bad = this.#refuseOther(restoreId) ??
      this.#refuseOutOfOrder("part", part);
    if (bad) return bad;
    if (data.length === 0) {
      return refuse(Code.InvalidArgument, "data", "must not be empty", data);
    }
    if (this.#bytes + data.length > restoreBytesMax) {
      return noRoomFor("data", "bytes in all", restoreBytesMax);
    }
    // The bytes of the command belong to the log, so they are copied.
    const own = data.slice();
    try {
      this.#builder!.push(own);
    } catch (error) {
      // Discards the entries that were loaded from the bad part. A node that restarts rebuilds the
      // state from the accepted parts only, and all nodes must agree.
      this.#rebuild();
      return unreadable(error);
    }
    this.#keep(own);
    return done([this.#renewed()]);
  }

  finish(
    { restoreId, parts, keeps }: FinishRestore,
    present: CheckpointsView,
  ): Outcome {
    const bad = this.#refuseOther(restoreId) ??
      this.#refuseOutOfOrder("parts", parts);
    if (bad) return bad;
    try {
      const replacedBy = this.#builder!.finish();
      for (const checkpoint of keeps.flatMap((each) => present.under(each))) {
        replacedBy.tables.checkpoints.load({ checkpoint });
      }
      return { ...done([]), replacedBy };
    } catch (error) {
      return unreadable(error);
    }
  }

  cancel({ restoreId }: CancelRestore): Outcome {
    return done(this.#cancel(restoreId));
  }

  /** The lease of the current restore, if any. */
  leases(): HeldLease[] {
    if (this.#restoreId === "") return [];
    const lease = leaseOf(this.#restoreId);
    return [{ lease, ttlMs: restoreIdleMs, expired: false }];
  }

  /** Cancels the restore, because its next part did not arrive in time. */
  expire({ registrationId }: LeaseRef): readonly StateEvent[] {
    return this.#cancel(registrationId);
  }

  /** A cancelled restore cannot continue. */
  revive(): readonly StateEvent[] {
    return [];
  }

  /** An expired restore is already removed. */
  removeExpired(): readonly StateEvent[] {
    return [];
  }

  freeze(): SnapshotEntries {
    return entriesOf(this.#restoreId, this.#level, [...this.#parts]);
  }

  load({ restorePart }: SnapshotEntry): boolean {
    if (!restorePart) return false;
    const { restoreId, data, level } = restorePart;
    if (restoreId !== this.#restoreId) this.#reset(restoreId, level);
    // The first entry of a restore has no bytes.
    if (data.length === 0) return true;
    const own = data.slice();
    this.#builder!.push(own);
    this.#keep(own);
    return true;
  }

  #renewed(): StateEvent {
    const lease = leaseOf(this.#restoreId);
    return { kind: "leaseStarted", lease, ttlMs: restoreIdleMs };
  }

  #cancel(restoreId: string): readonly StateEvent[] {
    if (restoreId === "" || restoreId !== this.#restoreId) return [];
    this.#reset("");
    return [{ kind: "leaseEnded", lease: leaseOf(restoreId) }];
  }

  #reset(restoreId: string, level = 0): void {
    this.#restoreId = restoreId;
    this.#level = level;
    this.#parts = [];
    this.#bytes = 0;
    this.#builder = restoreId === ""
      ? undefined
      : new StateBuilder(this.#emptyTables(), level);
  }

  #rebuild(): void {
    this.#builder = new StateBuilder(this.#emptyTables(), this.#level);
    for (const part of this.#parts) this.#builder.push(part);
  }

  #keep(data: Uint8Array): void {
    this.#parts.push(data);
    this.#bytes += data.length;
  }

  #refuseOther(restoreId: string): Refused | undefined {
    if (restoreId !== "" && restoreId === this.#restoreId) return undefined;
    return refuse(
      Code.FailedPrecondition,
      "restore_id",
      this.#restoreId === ""
        ? "must be that of a restoration under way: it was given up"
        : "must be that of the restoration under way: another one took its place",
      restoreId,
    );
  }

  #refuseOutOfOrder(field: string, part: number): Refused | undefined {
    if (part === this.#parts.length) return undefined;
    return refuse(
      Code.FailedPrecondition,
      field,
      `must be ${this.#parts.length}, the number of parts that are there`,
      part,
    );
  }
}

/** Only one restore runs at a time, so a new restore takes over the lease. */
function leaseOf(registrationId: string): LeaseRef {
  return { kind: LeaseKind.Restore, id: "", registrationId };
}

function* entriesOf(
  restoreId: string,
  level: number,
  parts: readonly Uint8Array[],
): SnapshotEntries {
  if (restoreId === "") return;
  yield { restorePart: { restoreId, level } };
  let part = 0;
  for (const data of parts) {
    yield { restorePart: { restoreId, part: part++, data } };
  }
}

function unreadable(error: unknown): Refused {
  if (!(error instanceof ConveyorError)) throw error;
  return refuse(error.code, "data", error.message, "a snapshot");
}
