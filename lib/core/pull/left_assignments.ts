/**
 * Releases assignments that name this router although it no longer uses them. A claim can be committed after its ownership has
 * ended, or come back with a backup. A router that stops without a majority cannot release its assignments at all. It
 * notes its leases in a file, so that its orderly stop does not count as a crash.
 */
import { messageOf } from "../../base/errors.ts";
import { log } from "../../base/log.ts";
import type { ReplicatedState } from "../cluster/consensus/replicated_state.ts";
import { readFile, replaceFile } from "../cluster/store/replace_file.ts";
import { clusterKinds } from "../net/access/checkpoint_kinds.ts";
import { type AssignmentRecord, withoutLease } from "./assignment_record.ts";
import { StoredAssignment } from "./stored_assignment.ts";

export class LeftAssignments {
  readonly #replicated: ReplicatedState;
  readonly #path: string | undefined;
  /** Leases of earlier runs that have no write in flight. */
  readonly #ended: Promise<readonly string[]>;

  /** Without a folder, nothing is noted. */
  constructor(replicated: ReplicatedState, dataDir?: string) {
    this.#replicated = replicated;
    this.#path = dataDir && `${dataDir}/released`;
    // Without the file, some records are read again.
    this.#ended = Promise.resolve(this.#path && readFile(this.#path))
      .then((text) => text ? text.split("\n") : [], () => []);
  }

  /** `leaseId` is the present lease. `isUsed` is true for the key of an assignment that has an ownership. */
  async release(
    leaseId: string,
    isUsed: (key: string) => boolean,
    signal: AbortSignal,
  ): Promise<void> {
    const ended = await this.#ended;
    const { checkpoints } = this.#replicated.state;
    await Promise.all(
      checkpoints.under(clusterKinds.holders.prefix).flatMap(
        ({ serviceId: key }) => {
          const stored = new StoredAssignment(this.#replicated, key);
          const change = (record: AssignmentRecord): AssignmentRecord =>
            [
              ...ended,
              ...record.holder === leaseId && !isUsed(key) ? [leaseId] : [],
            ]
              .reduce(withoutLease, record);
          const record = stored.record!;
          return change(record) === record
            ? []
            : [stored.update(change, signal)];
        },
      ),
    );
  }

  noteEnded(leaseIds: readonly string[]): void {
    if (!this.#path || leaseIds.length === 0) return;
    try {
      replaceFile(this.#path, leaseIds.join("\n"));
    } catch (error) {
      log.warn(
        "Cannot note the orderly stop, so some records may be read again",
        {
          path: this.#path,
          reason: messageOf(error),
        },
      );
    }
  }
}
