/**
 * Receives snapshots from other nodes, one at a time. After a broken connection the transfer
 * resumes at the missing chunk. A complete snapshot that matches its manifest waits here until the
 * log switches to it. Meanwhile the next one can already arrive.
 */
import { Code, ConveyorError } from "../../../base/errors.ts";
import { invariant } from "../../../base/invariant.ts";
import { sameSnapshot } from "./manifest.ts";
import type { SnapshotStore } from "./snapshot_store.ts";
import { SnapshotTally } from "./snapshot_tally.ts";
import type { SnapshotManifest, SnapshotReceiver } from "./store.ts";

/** Received snapshots that are not installed yet. With one more, the oldest is deleted. */
const receivedSnapshotsMax = 2;

/** A snapshot that is being received, or is complete. */
interface Arrival {
  readonly id: number;
  readonly manifest: SnapshotManifest;
  readonly tally: SnapshotTally;
  /** The chunk that is being stored, if any. */
  writing: Promise<void> | undefined;
}

export class SnapshotInbox {
  readonly #snapshots: SnapshotStore;
  #coming: Arrival | undefined;
  /** Complete snapshots, oldest first. */
  readonly #whole: Arrival[] = [];

  constructor(snapshots: SnapshotStore) {
    this.#snapshots = snapshots;
  }

  /** Like `receiveSnapshot` of the store. */
  async receive(manifest: SnapshotManifest): Promise<SnapshotReceiver> {
    const known = [...this.#whole, this.#coming].find((one) =>
      one && sameSnapshot(one.manifest, manifest)
    );
    if (known) {
      // A broken connection may have left a chunk that is still being written.
      await known.writing?.catch(() => {});
      return this.#receiver(known);
    }
    const before = this.#coming;
    const id = this.#snapshots.next();
    const tally = new SnapshotTally();
    const arrival = { id, manifest, tally, writing: undefined };
    this.#coming = arrival;
    await this.#drop(before);
    return this.#receiver(arrival);
  }

  /** Removes a complete snapshot from here and returns its number, so that it can be activated. */
  take(manifest: SnapshotManifest): number {
    const at = this.#whole.findIndex((one) =>
      sameSnapshot(one.manifest, manifest)
    );
    invariant(at >= 0, "the snapshot to install was not received completely");
    return this.#whole.splice(at, 1)[0]!.id;
  }

  /** Deletes snapshots that are older than the state. */
  async dropTo(index: number): Promise<void> {
    for (let at = this.#whole.length - 1; at >= 0; at--) {
      if (this.#whole[at]!.manifest.index > index) continue;
      await this.#drop(this.#whole.splice(at, 1)[0]);
    }
  }

  #receiver(arrival: Arrival): SnapshotReceiver {
    return {
      get chunks() {
        return arrival.tally.chunks;
      },
      write: (chunk, data) => this.#write(arrival, chunk, data),
      finish: () => this.#finish(arrival),
    };
  }

  async #write(
    arrival: Arrival,
    chunk: number,
    data: Uint8Array,
  ): Promise<void> {
    this.#checkCurrent(arrival);
    if (arrival.writing) throw busy();
    arrival.tally.checkNext(arrival.manifest, chunk, data);
    arrival.writing = this.#snapshots.write(arrival.id, chunk, data).then(() =>
      arrival.tally.add(data)
    );
    try {
      await arrival.writing;
    } finally {
      arrival.writing = undefined;
    }
  }

  async #finish(arrival: Arrival): Promise<void> {
    if (this.#whole.includes(arrival)) return;
    this.#checkCurrent(arrival);
    if (arrival.writing) throw busy();
    this.#coming = undefined;
    if (!arrival.tally.fits(arrival.manifest)) {
      await this.#drop(arrival);
      throw misfit(arrival);
    }
    this.#whole.push(arrival);
    if (this.#whole.length > receivedSnapshotsMax) {
      await this.#drop(this.#whole.shift());
    }
  }

  #checkCurrent(arrival: Arrival): void {
    if (arrival === this.#coming) return;
    throw new ConveyorError(
      Code.Aborted,
      `Cannot receive snapshot ${arrival.manifest.index}: another transfer has replaced it`,
    );
  }

  async #drop(arrival: Arrival | undefined): Promise<void> {
    if (arrival === undefined) return;
    await arrival.writing?.catch(() => {});
    await this.#snapshots.drop(arrival.id);
  }
}

function busy(): ConveyorError {
  return new ConveyorError(
    Code.FailedPrecondition,
    "Cannot receive a chunk: the previous one is not stored yet",
  );
}

function misfit({ manifest, tally }: Arrival): ConveyorError {
  const found =
    `${tally.chunks} chunks, ${tally.bytes} bytes, checksum ${tally.checksum}`;
  return new ConveyorError(
    Code.DataLoss,
    `Cannot accept snapshot ${manifest.index}: its manifest has ${manifest.chunks} ` +
      `chunks, ${manifest.bytes} bytes, checksum ${manifest.checksum}, but the snapshot ` +
      `has ${found}`,
  );
}
