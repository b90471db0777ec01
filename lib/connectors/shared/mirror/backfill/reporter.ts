/** Reports how far a mirror is, also under backpressure. Only what the pipeline has settled counts. */
import { systemClock } from "../../../../base/clock.ts";
import { pause } from "../../../../base/pause.ts";
import { usualWaits } from "../../../../core/records/table_waits.ts";
import type {
  SourceEvent,
  StageMemory,
  TableName,
} from "../../contract/contract.ts";
import type { Distance } from "../../contract/lag.ts";
import { LagAge } from "../../source/lag_age.ts";
import {
  type CopyReport,
  reportName,
  type TableReport,
} from "../copy_report.ts";
import { copyLateMs } from "../limits.ts";
import {
  type CopyProgress,
  hasCopy,
  progressOf,
  type Running,
} from "./progress.ts";

/** Pause between two reports of a mirror's source for the status. */
const copyReportMs = 2_000;

export interface ReportParts {
  /** `heldBytes` is the log that the server keeps for this source. */
  distance(cursor: string): Promise<Distance & { readonly heldBytes: number }>;
  tables(): Iterable<ReportedTable>;
  /** Why tables cannot be copied, by their names. */
  leftOut(): Iterable<readonly [string, string]>;
  waitsFor(): Wait | undefined;
  /** The settled rows of a copy that the stored cursor has. */
  rowsSettled(stored: Running): number;
  warnings?(): readonly string[];
}

/** `rows` is the server's estimate. */
export interface ReportedTable extends TableName {
  readonly id: number;
  readonly rows: number;
  readonly partitions?: readonly {
    readonly id: number;
    readonly rows: number;
  }[];
}

export type Wait = Pick<TableReport, "waitsFor" | "isBlocked">;

const forPipeline: Wait = { waitsFor: usualWaits.pipeline };
const noWait: Wait = { waitsFor: "" };

export class CopyReporter {
  /** The last cursor that the cluster has stored. */
  cursor = "";
  readonly #parts: ReportParts;
  readonly #age = new LagAge();
  /** Since when the host has had the last event. */
  #heldSinceMs = Infinity;

  constructor(parts: ReportParts) {
    this.#parts = parts;
  }

  /** Passes the events of a read on, and reports until it ends. */
  async *during(
    events: AsyncIterable<SourceEvent>,
    memory: StageMemory | undefined,
    reading: AbortSignal,
  ): AsyncGenerator<SourceEvent> {
    const ended = new AbortController();
    if (memory) {
      void this.#run(memory, AbortSignal.any([reading, ended.signal]));
    }
    try {
      for await (const event of events) {
        if (event.kind === "end") {
          // `once` learns from the last report which tables are left out.
          await memory?.save(
            reportName,
            JSON.stringify(this.#report(noWait, 0)),
          );
        }
        this.#heldSinceMs = systemClock.monotonicMs();
        yield event;
        this.#heldSinceMs = Infinity;
      }
    } finally {
      ended.abort();
    }
  }

  /** The read itself notices a server that fails. */
  async #run(memory: StageMemory, signal: AbortSignal): Promise<void> {
    for (let waitMs = copyReportMs / 4;; waitMs = copyReportMs) {
      await pause(waitMs, signal);
      if (signal.aborted) return;
      await this.#read().then((report) =>
        memory.save(reportName, JSON.stringify(report))
      ).catch(() => {});
    }
  }

  async #read(): Promise<CopyReport> {
    const parts = this.#parts, distance = await parts.distance(this.cursor);
    const nowMs = systemClock.monotonicMs();
    const lagMs = this.#age.add(distance, nowMs);
    const wait = nowMs - this.#heldSinceMs > copyLateMs
      ? forPipeline
      : parts.waitsFor() ?? (lagMs > 2 * copyReportMs ? forPipeline : noWait);
    return this.#report(wait, distance.heldBytes);
  }

  #report(wait: Wait, heldBytes: number): CopyReport {
    const parts = this.#parts;
    const state = progressOf(this.cursor);
    const rowsCopied = state?.running ? parts.rowsSettled(state.running) : 0;
    return {
      tables: [
        ...Array.from(
          parts.tables(),
          (it) => tableReport(it, state, wait, rowsCopied),
        ),
        ...Array.from(parts.leftOut(), leftOutReport),
      ],
      heldBytes,
      ...parts.warnings && { warnings: parts.warnings() },
    };
  }
}

function leftOutReport([name, reason]: readonly [string, string]): TableReport {
  const wait = { waitsFor: `a fix: ${reason}`, isBlocked: true };
  return { name, phase: "left out", rowsCopied: 0, rowsEstimated: 0, ...wait };
}

function tableReport(
  { id, schema, name: table, rows, partitions }: ReportedTable,
  state: CopyProgress | undefined,
  wait: Wait,
  rowsCopied: number,
): TableReport {
  const name = `${schema}.${table}`, { running } = state ?? {};
  if (running?.table === id) {
    const part = partitions?.find((each) => each.id === running.partition);
    const estimate = part?.rows ?? rows;
    // Statistics can be old, or missing.
    const rowsEstimated = estimate && Math.max(estimate, rowsCopied);
    return { name, phase: "copying", rowsCopied, rowsEstimated, ...wait };
  }
  const isDone = state && hasCopy(state, id) &&
    !state.queue.some((job) => job.table === id);
  return {
    name,
    phase: isDone ? "following" : "queued",
    rowsCopied: 0,
    rowsEstimated: rows,
    ...isDone ? noWait : running ? { waitsFor: usualWaits.turn } : wait,
  };
}
