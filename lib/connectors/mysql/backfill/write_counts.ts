/** Counts the writes of each key in the binlog, from its start on. Keys share a fixed number of counters. */
import { crc32c } from "../../../base/crc32c.ts";
import { Code, ConveyorError } from "../../../base/errors.ts";
import type {
  StageContext,
  TableName,
} from "../../shared/contract/contract.ts";
import { nameKey } from "../../shared/placeholders/table_patterns.ts";
import type { GtidSet } from "../binlog/gtid_set.ts";
import { ChangeStream } from "../changes/change_stream.ts";
import type { Connection } from "../connection.ts";
import type { SourceOptions } from "../source_definition.ts";

/** Counters of writes that `verify` keeps. Rows that share one can count as busy. */
const mysqlWriteCounters = 2 ** 20;

const encoder = new TextEncoder();

export class WriteCounts {
  readonly #stream: ChangeStream;
  readonly #counts = new Uint16Array(mysqlWriteCounters);
  #hasStarted = false;

  constructor(
    db: Connection,
    options: SourceOptions,
    { pipelineId, stageId, nodeId, log }: StageContext,
    signal: AbortSignal,
  ) {
    // The running source warns of values, and announces types.
    const stage = {
      pipelineId,
      stageId,
      nodeId,
      log: { ...log, warn: log.debug },
      countValues: () => {},
    };
    this.#stream = new ChangeStream(options, stage, signal, {
      get server() {
        return db.serverId;
      },
      describe: (table) => table,
      keyWatcher: (table) => (key) => this.#counts[counterOf(table, key)]!++,
      finish: () => {},
      statement: () => {},
      pausesAt: () => false,
    });
    signal.addEventListener("abort", () => this.#stream[Symbol.dispose]());
  }

  /** Begins at the end of the binlog, unless it has begun. */
  async start(): Promise<void> {
    if (!this.#hasStarted) await Array.fromAsync(this.#stream.open(undefined));
    this.#hasStarted = true;
  }

  async reach(end: GtidSet): Promise<void> {
    while (!this.#stream.cursor.done.covers(end)) {
      for await (const event of this.#stream.step()) {
        if (event.kind === "gap") {
          throw new ConveyorError(
            Code.Unavailable,
            `Cannot verify: ${event.what}`,
          );
        }
      }
    }
  }

  /** `key` is the JSON that records have. */
  of(table: TableName, key: string): number {
    return this.#counts[counterOf(table, encoder.encode(key))]!;
  }
}

function counterOf(table: TableName, key: Uint8Array): number {
  return ((crc32c(encoder.encode(nameKey(table))) ^ crc32c(key)) >>> 0) %
    mysqlWriteCounters;
}
