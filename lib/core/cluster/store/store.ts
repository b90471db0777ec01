/**
 * The interface of a node's store, and its promises. Each node has one store, owned by the
 * consensus driver. The order in which data becomes durable is essential for Raft. So it is defined
 * here, and every implementation passes the same tests (tests/contract/store_contract.ts).
 *
 * - A write is durable as a whole when its promise resolves: it survives a crash of the process and
 *   of the machine. Before that, it may be there as a whole or not at all. The one exception is a
 *   job that is too large for one commit. After a crash, its hard state may be there with only the
 *   first of its entries, and the entries that they replace may be gone.
 * - Calls take effect in order. The caller need not wait between them, and waiting ones are written
 *   together.
 * - If a write rejects with a StorageError, its result is unknown. The store then refuses every
 *   later write with the same error, and the owner stops the process. Any other error means that
 *   nothing was changed, and the store can still be used.
 * - `view` shows exactly the durable data, without waiting.
 */
import type {
  ConfState,
  Entry,
  HardState,
  Snapshot,
  StorageView,
} from "../raft/types.ts";

/** The owner of a store. Written first, and checked at every start. */
export interface NodeIdentity {
  /** Name of the cluster. The node never talks to nodes of another one. */
  readonly clusterId: string;
  /** Number of this node, from 1. It is never used again after the node is removed. */
  readonly nodeId: number;
}

/**
 * The start of a new cluster: a snapshot at index 1 and term 1, equal on all first members, so that
 * any of them can send it to new nodes. A node that joins starts empty.
 */
export interface FirstSnapshot {
  readonly confState: ConfState;
  readonly chunks: Iterable<Uint8Array>;
}

/** The manifest of a snapshot. Its chunks are stored separately. */
export interface SnapshotManifest {
  readonly index: number;
  readonly term: number;
  readonly confState: ConfState;
  /** Number of chunks, and their total bytes. */
  readonly chunks: number;
  readonly bytes: number;
  /** CRC-32C over the bytes of all chunks in order. */
  readonly checksum: number;
}

/** An atomic write. */
export interface PersistJob {
  /** Replaces the stored hard state. */
  readonly hardState: HardState | undefined;
  /** Replace all stored entries from the index of the first one on. The store keeps their data. */
  readonly entries: readonly Entry[];
  /**
   * A completely received snapshot. The log then starts after it: the stored entries are deleted,
   * and `entries` follow.
   */
  readonly snapshot: SnapshotManifest | undefined;
}

/** Receives a snapshot from another node, over any number of connections. */
export interface SnapshotReceiver {
  /** Number of stored chunks: the sender continues with this one. */
  readonly chunks: number;
  /**
   * Stores the next chunk. InvalidArgument if it is out of order, empty, over 256 KiB or exceeds
   * the manifest; nothing is changed then. Aborted if another snapshot is being received now.
   */
  write(chunk: number, data: Uint8Array): Promise<void>;
  /**
   * Compares the stored chunks with the manifest. If they do not match, deletes them and rejects
   * with DataLoss.
   */
  finish(): Promise<void>;
}

/** The store of one node. */
export interface RaftStore extends AsyncDisposable {
  /** A recovery changes the cluster id in this object. */
  readonly identity: NodeIdentity;
  /** How often this store was opened. It identifies a run of the node. */
  readonly incarnation: number;
  /**
   * Random id from the creation of the store. It identifies the store if another one has the same
   * node id.
   */
  readonly storeId: string;
  /**
   * The durable data, for the Raft core. The `data` of a snapshot there is its encoded manifest.
   */
  readonly view: StorageView;
  /** Bytes of the log entries, to decide when to create a snapshot. */
  readonly logBytes: number;

  persist(job: PersistJob): Promise<void>;

  /**
   * Stores a snapshot of the own state machine, activates it, and deletes the entries before
   * `firstIndex`. It writes slowly, so that appends can continue. Chunks are read as they are
   * written, and their errors reject the promise. Only one call at a time. Aborted if a snapshot
   * from another node is newer.
   */
  saveSnapshot(
    at: Pick<Snapshot, "index" | "term" | "confState">,
    chunks: Iterable<Uint8Array>,
    firstIndex: number,
  ): Promise<SnapshotManifest>;

  /**
   * The chunks of the live snapshot from `chunk` on, each checked. DataLoss if one is damaged,
   * NotFound if `manifest` is not that of the live snapshot. The snapshot stays readable until the
   * reader ends, even if a newer one is activated.
   */
  readSnapshot(
    manifest: SnapshotManifest,
    chunk?: number,
  ): AsyncIterable<Uint8Array>;

  /**
   * Starts to receive the snapshot of `manifest`, or resumes an earlier attempt of this process.
   * Any other snapshot that is being received is deleted.
   */
  receiveSnapshot(manifest: SnapshotManifest): Promise<SnapshotReceiver>;

  /** Waits for running writes and closes the disk. Idempotent. */
  close(): Promise<void>;
}
