/** The calls between a router and the Worker of a connector. Records cross as serialized messages. */
import type { Log } from "../../base/log.ts";
import type { SavedCursor } from "../cursor/cursor_store.ts";
import type { Role, StageName } from "../contract.ts";
import type { Secrets } from "./secret_references.ts";

export interface WorkerSetup extends StageName {
  readonly nodeId: number;
  readonly name: string;
  readonly role: Role;
  /** JSON, with references to secrets. */
  readonly options: string;
  readonly secrets: Secrets;
}

/** The number of partitions that routers share, or "local" for a source that runs on each. */
export type Sharing = number | "local";

/** The methods of the Worker. */
export interface WorkerCalls {
  /** Loads the driver. It is the first call. */
  load(setup: WorkerSetup): Promise<void>;
  ping(): true;
  check(): Promise<readonly string[]>;
  holds(): Promise<string | undefined>;
  remove(): Promise<string | undefined>;
  /** SinkService.WriteBatch. */
  write(request: Uint8Array, signal: AbortSignal): Promise<Uint8Array>;
  sharing(): Promise<Sharing>;
  /** Starts SourceService.PullRecords, and returns the number of the pull. */
  pull(request: Uint8Array): number;
  /** The next batch of a pull. Undefined at its end. */
  next(pull: number): Promise<Uint8Array | undefined>;
  endPull(pull: number): void;
  /** SourceService.Acknowledge. */
  acknowledge(request: Uint8Array, signal: AbortSignal): Promise<Uint8Array>;
  close(): Promise<void>;
}

export interface LogLine {
  readonly level: keyof Log;
  readonly message: string;
  readonly fields: readonly (readonly [string, string])[];
}

/** The methods of the router. */
export interface RouterCalls {
  log(lines: readonly LogLine[]): void;
  loadCursor(partition: number): Promise<SavedCursor | undefined>;
  epoch(partition: number): Promise<number>;
  saveCursor(
    cursor: SavedCursor & { readonly partition: number },
  ): Promise<void>;
  /** An error was thrown outside of any call, so the state of the driver is unknown. */
  crashed(reason: string): void;
}
