/**
 * Receives snapshots from peers, one at a time. Chunks come in order, and each is stored before it
 * is acknowledged. The node gets the snapshot message only when all chunks are stored and match the
 * manifest. If a transfer breaks, its chunks are kept for the next one.
 */
import { abortable } from "../../../base/abortable.ts";
import type { Admission } from "../../../core/cluster/consensus/peer_gate.ts";
import { readSnapshotFrame } from "../../../core/cluster/consensus/snapshot_frame.ts";
import type { RaftPeerPort } from "../../../core/cluster/consensus/transport.ts";
import { Code, ConveyorError, invalidArgument } from "../../../base/errors.ts";
import { isWellFormed } from "../../../core/cluster/raft/message.ts";
import type { Message } from "../../../core/cluster/raft/types.ts";
import { decodeManifest } from "../../../core/cluster/store/manifest.ts";
import type { SnapshotManifest } from "../../../core/cluster/store/store.ts";
import type {
  SnapshotFrame,
  SnapshotReceipt,
} from "../../../../proto/messages/cluster.ts";

/** A running transfer. */
interface Transfer {
  readonly from: number;
  readonly term: number;
  readonly stop: (reason: string) => void;
  /** Resolves when it no longer writes. */
  readonly over: Promise<void>;
}

export class SnapshotIntake {
  readonly #port: RaftPeerPort;
  #current: Transfer | undefined;

  constructor(port: RaftPeerPort) {
    this.#port = port;
  }

  /** Receives the snapshot of `message`. A transfer of a later term replaces the running one. */
  async *receive(
    message: Message,
    reading: AsyncIterator<SnapshotFrame>,
    admission: Admission,
  ): AsyncGenerator<SnapshotReceipt, void, void> {
    const manifest = manifestOf(message);
    // A race with a lasting promise would keep each chunk until the transfer ends.
    const stopped = new AbortController();
    admission.ended.catch((reason) => stopped.abort(reason));
    const over = Promise.withResolvers<void>();
    const before = this.#current;
    if (before && before.from !== message.from && before.term >= message.term) {
      throw new ConveyorError(
        Code.ResourceExhausted,
        `Cannot accept a snapshot from node ${message.from}: node ${before.from} is sending one`,
      );
    }
    const transfer: Transfer = {
      from: message.from,
      term: message.term,
      stop: (reason) => {
        stopped.abort(
          new ConveyorError(
            Code.Aborted,
            `Snapshot transfer ended: ${reason}`,
          ),
        );
      },
      over: over.promise,
    };
    this.#current = transfer;
    try {
      before?.stop("another transfer has started");
      await before?.over;
      yield* this.#take(
        message,
        manifest,
        () => abortable(reading.next(), stopped.signal),
      );
    } finally {
      if (this.#current === transfer) this.#current = undefined;
      over.resolve();
    }
  }

  async *#take(
    message: Message,
    manifest: SnapshotManifest,
    next: () => Promise<IteratorResult<SnapshotFrame>>,
  ): AsyncGenerator<SnapshotReceipt, void, void> {
    const receiver = await this.#port.receiveSnapshot(manifest);
    let stored = receiver.chunks;
    while (stored < manifest.chunks) {
      yield { chunks: BigInt(stored), complete: false };
      const { value: frame, done } = await next();
      if (done) return;
      const chunk = readSnapshotFrame(frame);
      if (chunk.kind !== "chunk") {
        throw invalidArgument("frame", "must contain a chunk", "a header");
      }
      await receiver.write(chunk.number, chunk.data);
      stored++;
    }
    await receiver.finish();
    this.#port.snapshotReceived(message, manifest);
    yield { chunks: BigInt(stored), complete: true };
  }
}

/** The manifest of a MsgSnap. InvalidArgument if the two do not match. */
function manifestOf(message: Message): SnapshotManifest {
  const { type, snapshot } = message;
  if (type !== "MsgSnap" || !snapshot || !isWellFormed(message)) {
    throw invalidArgument(
      "message",
      "must be a consistent MsgSnap",
      type,
    );
  }
  let manifest: SnapshotManifest;
  try {
    manifest = decodeManifest(snapshot.data);
  } catch (error) {
    throw invalidArgument(
      "message.snapshot.data",
      "must be a manifest",
      (error as Error).message,
    );
  }
  if (manifest.index === snapshot.index && manifest.term === snapshot.term) {
    return manifest;
  }
  throw invalidArgument(
    "message.snapshot",
    `must be at index ${manifest.index} and term ${manifest.term}, like its manifest`,
    `${snapshot.index} and ${snapshot.term}`,
  );
}
