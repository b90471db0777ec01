/** Reports how far a mirror is, also under backpressure. Only what the pipeline has settled counts. */
import { systemClock } from "../../../../base/clock.ts";
import { pause } from "../../../../base/pause.ts";
import {
  type CopyReport,
  reportName,
  type TableReport,
} from "../../../../mirror/copy_report.ts";
import type { StageMemory } from "../../../contract.ts";
import { LagAge } from "../../../source/lag_age.ts";
import type { Sql } from "../database.ts";
import { slotDistance } from "../lag.ts";
import { postgresReportMs } from "../limits.ts";
import type { Catalog, KnownTable } from "./catalog.ts";
import { type CopyState, hasCopy, stateOf } from "./copy_state.ts";

export interface ReportParts {
  readonly sql: Sql;
  readonly slot: string;
  readonly catalog: Catalog;
  readonly waitsFor: () => Wait | undefined;
}

export type Wait = Pick<TableReport, "waitsFor" | "isBlocked">;

export const forPipeline: Wait = { waitsFor: "the pipeline" };
const noWait: Wait = { waitsFor: "" };

/** Why matching tables are not published, by their names. */
export type Unpublished = () => ReadonlyMap<string, string> | undefined;

export class CopyReporter {
  /** The last cursor that the cluster has stored. */
  cursor = "";
  readonly #parts: ReportParts;
  readonly #age = new LagAge();

  constructor(parts: ReportParts) {
    this.#parts = parts;
  }

  /** Reports until `signal` aborts. The read itself notices a server that fails. */
  async run(
    memory: StageMemory,
    unpublished: Unpublished,
    signal: AbortSignal,
  ): Promise<void> {
    for (let waitMs = postgresReportMs / 4;; waitMs = postgresReportMs) {
      await pause(waitMs, signal);
      if (signal.aborted) return;
      await this.#read(unpublished).then((report) =>
        memory.save(reportName, JSON.stringify(report))
      ).catch(() => {});
    }
  }

  async #read(unpublished: Unpublished): Promise<CopyReport> {
    const { sql, slot, catalog, waitsFor } = this.#parts;
    const distance = await slotDistance(sql, slot, this.cursor);
    const state = stateOf(this.cursor);
    const lagMs = this.#age.add(distance, systemClock.monotonicMs());
    const wait = waitsFor() ??
      (lagMs > 2 * postgresReportMs ? forPipeline : noWait);
    return {
      tables: [
        ...Array.from(
          catalog.tables.values(),
          (table) => tableReport(table, state, wait),
        ),
        ...[...unpublished() ?? [], ...catalog.leftOut].map(leftOutReport),
      ],
      heldBytes: distance.heldBytes,
    };
  }
}

function leftOutReport([name, reason]: [string, string]): TableReport {
  const wait = { waitsFor: `a fix: ${reason}`, isBlocked: true };
  return { name, phase: "left out", rowsCopied: 0, rowsEstimated: 0, ...wait };
}

function tableReport(
  { id, schema, name: table, rows, partitions }: KnownTable,
  state: CopyState | undefined,
  wait: Wait,
): TableReport {
  const name = `${schema}.${table}`, { running } = state ?? {};
  if (running?.table === id) {
    const part = partitions.find((each) => each.id === running.partition);
    const rowsCopied = running.rows, estimate = part?.rows ?? rows;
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
    ...isDone ? noWait : running ? { waitsFor: "its turn" } : wait,
  };
}
