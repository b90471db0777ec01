/**
 * The contract between the router and the connectors that come with the package. A connector has
 * two parts for each of its roles. The spec describes its options and imports no library, so `ctl`
 * can check a file anywhere. The driver talks to the server, and is loaded only in the Worker of a
 * stage that names the connector.
 *
 * A driver throws a ConveyorError, and the code decides what happens:
 * - `Unavailable`: the server cannot be reached. Records wait, and `apply` only warns.
 * - `FailedPrecondition`: wrong credentials, or a missing table. Records wait, and `apply` refuses.
 * - `InvalidArgument`: the server refuses a record. The record becomes a dead letter.
 */
import type { MessageInit } from "../../proto/codec.ts";
import type { Record } from "../../proto/messages/common.ts";
import type { BatchPolicy } from "../../proto/messages/router.ts";
import type { Log } from "../base/log.ts";
import type { CursorRecord } from "./kit/cursor_record.ts";
import type { SinkHandlers } from "./kit/serve_sink.ts";
import type { Option } from "./option.ts";

export type Role = "source" | "sink";

/** Describes a connector in one role. */
export interface Spec<Options = unknown> {
  readonly options: Option<Options>;
  /** The operator must have allowed all of these. Secrets in `options` are resolved. */
  uses(options: Options): Uses;
  /**
   * Names what the connector creates on its server: `replication slot "orders"`. Only then are the
   * driver's `holds` and `remove` called. Secrets in `options` are not resolved.
   */
  creates?(options: Options, stage: StageName): string | undefined;
  /** The batches of a sink whose stage sets none. Secrets in `options` are not resolved. */
  batch?(options: Options): MessageInit<BatchPolicy>;
}

/** The hosts and files that a connector uses. */
export interface Uses {
  /** Each `host:port` that it dials or listens on. */
  readonly hosts?: readonly string[];
  /** Files and folders that it reads or writes. */
  readonly paths?: readonly string[];
}

export interface StageName {
  readonly pipelineId: string;
  readonly stageId: string;
}

/** The stage that a driver works for. */
export interface StageContext extends StageName {
  /** The router that hosts the stage. A sink runs on every router at the same time. */
  readonly nodeId: number;
  /** Writes to the router's log. The router adds the stage and hides secrets. */
  readonly log: Log;
}

/** The steps of a driver that an operator's command starts. Each closes what it opens. */
export interface Lifecycle<Options> {
  /** Checks the options against the server at `apply`, and changes nothing. Returns warnings. */
  check?(options: Options, stage: StageContext): Promise<readonly string[]>;
  /** Describes the records that `remove` would destroy. `delete` then needs `--force`. */
  holds?(options: Options, stage: StageContext): Promise<string | undefined>;
  /**
   * Removes what the connector created, after its pipeline was deleted. Other routers may still be
   * closing their connections. Returns a warning if it leaves something on purpose.
   */
  remove?(options: Options, stage: StageContext): Promise<string | void>;
}

/** If `open` throws, the host calls it again later. After that the driver reconnects by itself. */
export interface Driver<Options, Open> extends Lifecycle<Options> {
  open(options: Options, stage: StageContext): Open | Promise<Open>;
}

export type SinkDriver<Options> = Driver<Options, OpenSink>;
export type SourceDriver<Options> = Driver<Options, Reader | Listener>;

export interface OpenSink {
  /**
   * Resolves when the records are durable. Each record has `id.idempotencyKey`. Each lane of the
   * stage makes one call at a time, but a call that timed out can overlap with its retry.
   */
  readonly writeBatch: NonNullable<SinkHandlers["writeBatch"]>;
  close?(): void | Promise<void>;
}

/** A source that fetches records. One router at a time reads each partition. */
export interface Reader {
  /** The number of partitions. Every router asks every few seconds. @default 1 */
  partitions?(): number | Promise<number>;
  /**
   * Yields the records after the cursor, in arrays of any size. If it throws or ends, the host
   * reads again after a pause, from the cursor of the last settled record. The first array, even
   * an empty one, clears the previous error from the status. A cursor must not lie beyond
   * a later record, and records that share a cursor need an `id.idempotencyKey` each.
   */
  read(start: ReadStart): AsyncIterable<readonly CursorRecord[]>;
  /**
   * The cluster has stored this cursor, so the server may forget the records up to it. After a
   * partition has moved between routers, `read` can still get an earlier cursor.
   */
  stored?(partition: number, cursor: string): void | Promise<void>;
  close?(): void | Promise<void>;
}

export interface ReadStart {
  readonly partition: number;
  /**
   * A cursor that the cluster has stored.
   * Undefined at the first start. The cursor can belong to a topic that no longer exists, to other
   * options, or to another connector. The reader must notice that, and start at the beginning.
   */
  readonly cursor: string | undefined;
  /** Aborts when the reader must end. */
  readonly signal: AbortSignal;
}

/** A source that receives records on a port. It runs on every router. */
export interface Listener {
  /** Binds the port and resolves. The port stays open until `close`. */
  listen(deliver: Deliver): void | Promise<void>;
  /** Closes the port, and waits for the answers to open requests. */
  close(): void | Promise<void>;
}

/**
 * Passes records to the pipeline. Resolves when all are settled, with the reasons for records that
 * can never be accepted. Rejects with `Unavailable` or `ResourceExhausted` if the sender must send
 * them again. Of `id`, only `idempotencyKey` counts.
 */
export type Deliver = (
  records: readonly MessageInit<Record>[],
) => Promise<readonly string[]>;
