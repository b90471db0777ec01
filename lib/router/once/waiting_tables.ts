/** A mirror skips a table that waits, and a router tries it again from time to time. A run must do that before it ends. */
import { Code, ConveyorError, quote } from "../../base/errors.ts";
import { errorWith } from "../../base/problem.ts";
import { storedWaits } from "../hosting/stages/copy_reports.ts";
import { mirrorFeeds } from "../../pipelines/plan/hosted_stages.ts";
import type {
  CopyReport,
  StoredWait,
  TableReport,
} from "../../connectors/shared/mirror/copy_report.ts";
import { listed } from "../../connectors/shared/mirror/name_list.ts";
import { storedPlan } from "../../pipelines/plan/stored_plan.ts";
import type { StartedRecords } from "../start/start_records.ts";

/** The first read brings the table's notice, at which the mirror asks for a copy. The second brings that copy. */
const reads = 2;

/** Returns the tables that still wait. A table that its source no longer has does not count. */
export async function retryWaitingTables(
  { state, hosted }: StartedRecords,
  pipelineId: string,
  readAgain: (stageIds: readonly string[]) => Promise<unknown>,
  signal: AbortSignal,
): Promise<readonly StoredWait[]> {
  const plan = storedPlan(state.pipelines.get(pipelineId)!);
  const feeds = mirrorFeeds(plan).map(({ stageId }) => stageId);
  const gone = new Set<string>();
  const waiting = () =>
    storedWaits(state, pipelineId).filter((it) => !gone.has(nameOf(it)));
  if (feeds.length === 0) return waiting();
  for (const table of waiting()) {
    const wanted = { tables: [], table, keys: [] };
    const found = await hosted.recopy(plan, wanted, signal);
    if (found.length === 0) gone.add(nameOf(table));
  }
  for (let n = 0; n < reads && waiting().length > 0; n++) {
    await readAgain(feeds);
  }
  return waiting();
}

/** Throws FailedPrecondition if a table needs a repair, and Unavailable if the next run can copy all. */
export function requireNoWaits(waits: readonly StoredWait[]): void {
  requireNone(waits.map((each) => ({ ...each, name: nameOf(each) })));
}

/** Throws FailedPrecondition if a source cannot send a table, such as a large one without a key. */
export function requireNoneLeftOut(reports: readonly CopyReport[]): void {
  const tables = reports.flatMap(({ tables }) => tables);
  requireNone(tables.filter(({ phase }) => phase === "left out"));
}

function requireNone(
  tables: readonly Pick<TableReport, "name" | "waitsFor" | "isBlocked">[],
): void {
  const first = tables.find(({ isBlocked }) => isBlocked) ?? tables[0];
  if (!first) return;
  const text = `The mirror lacks rows or changes of ${
    listed(tables.map(({ name }) => name))
  }. Table ${quote(first.name)} waits for ${first.waitsFor}`;
  throw first.isBlocked
    ? errorWith(Code.FailedPrecondition, { kind: "needs_repair", text })
    : new ConveyorError(Code.Unavailable, `${text}. Run the pipeline again`);
}

function nameOf({ schema, name }: StoredWait): string {
  return `${schema}.${name}`;
}
