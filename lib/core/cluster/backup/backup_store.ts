/**
 * Stores the backups of a node. A backup is stored as a whole or not at all, and never changes. If
 * it is deleted during a read, the read can still finish. Each node has its own backups; an upload
 * copies one to another node.
 */

/** A backup without its contents. */
export interface BackupInfo {
  readonly id: string;
  /** Size in bytes, uncompressed. */
  readonly sizeBytes: number;
  /** Index of the last log entry in it. */
  readonly commitIndex: number;
  /** Raft term of that entry. */
  readonly term: number;
  /** When it was created, in ms since 1970. */
  readonly createdAtMs: number;
}

export interface BackupStore {
  /**
   * Stores the backup in `bytes`. AlreadyExists if the name is in use, ResourceExhausted if there
   * are too many or it is too large. If `bytes` throws, the promise rejects with that error, and
   * nothing is stored.
   */
  save(id: string, bytes: AsyncIterable<Uint8Array>): Promise<BackupInfo>;
  /** All backups, oldest first. */
  list(): Promise<readonly BackupInfo[]>;
  /** The bytes of a backup. NotFound if there is none with that name. */
  read(id: string): AsyncIterable<Uint8Array>;
  /** Deletes a backup. Resolves with false if there was none. */
  delete(id: string): Promise<boolean>;
}
