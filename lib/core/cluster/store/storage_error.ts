/**
 * A storage error ends the node, and is never retried in place. At the start it leads to exit code
 * 78 and one message for the operator. After a failed write it is unknown what is on the disk, and
 * only a restart can find out.
 */
import { Code, ConveyorError } from "../../../base/errors.ts";

/** The kinds of storage errors. */
export type StorageFault =
  /** A value is missing, damaged, or does not match the others. */
  | "corrupt"
  /** Another process uses the data directory. */
  | "locked"
  /** The data directory belongs to another node or another cluster. */
  | "otherNode"
  /** A newer version wrote it. */
  | "newerFormat"
  /** DENO_KV_DB_MODE keeps files in memory. */
  | "memoryMode"
  /** The runtime was started without Deno KV. */
  | "kvMissing"
  /** The data directory cannot be created, read or written. */
  | "unusable"
  /** Another process has written to the store meanwhile. */
  | "fenced"
  /** The disk refused a write. */
  | "writeFailed";

const codes: Readonly<Record<StorageFault, Code>> = {
  corrupt: Code.DataLoss,
  locked: Code.FailedPrecondition,
  otherNode: Code.FailedPrecondition,
  newerFormat: Code.FailedPrecondition,
  memoryMode: Code.FailedPrecondition,
  kvMissing: Code.FailedPrecondition,
  unusable: Code.FailedPrecondition,
  fenced: Code.Aborted,
  writeFailed: Code.Unknown,
};

/** The store cannot be used, or no longer. The message says what to do. */
export class StorageError extends ConveyorError {
  override readonly name: string = "StorageError";
  readonly fault: StorageFault;

  constructor(fault: StorageFault, message: string, cause?: unknown) {
    super(codes[fault], message, { cause });
    this.fault = fault;
  }

  /** Whether an operator must act before a start can succeed: exit code 78. */
  get needsOperator(): boolean {
    return this.fault !== "fenced" && this.fault !== "writeFailed";
  }
}
