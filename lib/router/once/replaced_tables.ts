/** Ends a run of `once` whose sinks have `replace`: their tables get the rows of their drafts. */
import { waitOption } from "../../base/option_words.ts";
import { systemClock } from "../../base/clock.ts";
import { Code, ConveyorError, hasCode, quote } from "../../base/errors.ts";
import { pause } from "../../base/pause.ts";
import type { Draft } from "../../connectors/shared/contract/contract.ts";
import type { Plan } from "../../pipelines/plan/plan.ts";
import {
  replacingSinks,
  sourcesOf,
} from "../../pipelines/plan/checks/replace_checks.ts";
import { creatingSinks } from "../../pipelines/plan/checks/snapshot_checks.ts";
import type { HostedSink } from "../hosting/stages/hosted_sink.ts";
import { lastingTroubleMs } from "./limits.ts";
import type { StartedRecords } from "../start/start_records.ts";
import { interrupted, type OnceOptions } from "./once_run.ts";

export interface ReplacedTable {
  readonly stage: string;
  readonly table: string;
  /** As in the facts of the sink. */
  readonly kind?: string;
  is_new?: boolean;
  /** With `unknown`, the server did not confirm the commit. The table has all old or all new rows. */
  outcome: "failed" | "no input" | "replaced" | "unknown";
  /** The new rows. */
  rows: number;
  /** With `no input`: a source that has had no record, while another has had some. */
  source?: string;
}

interface Swap {
  readonly result: ReplacedTable;
  readonly database: string;
  readonly sink: HostedSink;
  readonly draft: Draft;
}

export class ReplacedTables {
  /** One for each sink with `replace`. A sink that has replaced several tables has one for each. */
  readonly results: ReplacedTable[];
  readonly #plan: Plan;

  constructor(plan: Plan) {
    this.#plan = plan;
    this.results = replacingSinks(plan).map(({ id, facts: { table } }) => ({
      stage: id,
      table: table!.name,
      ...table!.kind && { kind: table!.kind },
      ...table!.isNew && { is_new: true },
      outcome: "failed",
      rows: 0,
    }));
  }

  /** For a run that has read all its input, and has lost nothing. The tables of one database change together. */
  async replace(records: StartedRecords, options: OnceOptions): Promise<void> {
    const reports = records.flow.report(this.#plan.config.id)?.stages;
    const countAt = (id: string): number => reports?.get(id)?.processed ?? 0;
    const swaps: Swap[] = [];
    for (const [n, stage] of replacingSinks(this.#plan).entries()) {
      const result = this.results[n]!, written = countAt(stage.id);
      const { database } = stage.facts.table!, sink = records.sink(stage.id)!;
      // The rows of the other sources would be a part of the table.
      const sources = sourcesOf(this.#plan, stage);
      const empty = sources.find(({ id }) => countAt(id) === 0);
      const read = sources.reduce((sum, { id }) => sum + countAt(id), 0);
      const mayBeEmpty = creatingSinks(this.#plan, read).includes(stage.id);
      if (empty && written > 0) result.source = empty.id;
      const draft = (mayBeEmpty || !empty && written > 0) &&
        await sink.draft(written);
      if (!draft || draft.rows === 0 && !mayBeEmpty) {
        result.outcome = "no input";
      } else swaps.push({ result, database, sink, draft });
    }
    for (const own of Map.groupBy(swaps, (each) => each.database).values()) {
      try {
        await swapWhenFree(own, options);
      } catch (error) {
        if (!hasCode(error, Code.Unknown)) throw error;
        for (const { result } of own) result.outcome = "unknown";
        throw new ConveyorError(Code.Unavailable, error.message);
      }
      for (const { result, draft } of own) {
        result.outcome = "replaced";
        result.rows = draft.rows;
        if (!draft.parts) {
          if (draft.wasMissing) result.is_new = true;
          continue;
        }
        this.results.splice(
          this.results.indexOf(result),
          1,
          ...draft.parts.map(({ table, rows, wasMissing }) => ({
            ...result,
            table,
            rows,
            ...wasMissing && { is_new: true },
          })),
        );
      }
    }
  }
}

/** A signal does not end a swap that has begun, so the report says what the tables have. */
async function swapWhenFree(
  swaps: readonly Swap[],
  { waitMs, signal }: OnceOptions,
): Promise<void> {
  const drafts = swaps.flatMap(({ draft }) => draft.parts ?? draft);
  const endMs = systemClock.monotonicMs() + waitMs;
  while (!signal.aborted) {
    if (await swaps[0]!.sink.swap(drafts)) return;
    if (systemClock.monotonicMs() >= endMs) {
      throw new ConveyorError(
        Code.Unavailable,
        `Stopped after waiting ${
          waitMs / 1000
        } s (${waitOption()}) for the lock of ${
          drafts.map(({ table }) => quote(table)).join(", ")
        }`,
      );
    }
    await pause(lastingTroubleMs, signal);
  }
  throw interrupted();
}
