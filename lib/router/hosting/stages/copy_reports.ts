/**
 * The latest report of each source that feeds a mirror. It is a checkpoint beside those of the gaps, so
 * every router can show it, and it is freed with them.
 */
import type { MessageInit } from "../../../../proto/codec.ts";
import type { MirrorStatus } from "../../../../proto/messages/router.ts";
import type { Pipeline } from "../../../../proto/messages/state.ts";
import { systemClock } from "../../../base/clock.ts";
import { timestampOf } from "../../../base/wire_time.ts";
import type { StageName } from "../../../connectors/shared/contract/contract.ts";
import { cursorTimeoutMs } from "../../../sdk/cursors/limits.ts";
import {
  matcherOf,
  nameKey,
} from "../../../connectors/shared/placeholders/table_patterns.ts";
import type { ReplicatedState } from "../../../core/cluster/consensus/replicated_state.ts";
import {
  type CopyReport,
  type StoredWait,
  type TableReport,
  unfollowedName,
  waitsName,
} from "../../../connectors/shared/mirror/copy_report.ts";
import { listed } from "../../../connectors/shared/mirror/name_list.ts";
import { pathsOf } from "../../../pipelines/plan/mirror_paths.ts";
import { storedPlan } from "../../../pipelines/plan/stored_plan.ts";
import type { CompiledStage } from "../../../core/topology/types.ts";
import { clusterKinds } from "../../../core/net/access/checkpoint_kinds.ts";
import {
  gapKey,
  gapKeysOf,
  type GapState,
  jsonIn,
  noteIn,
} from "./gap_checkpoints.ts";

/** The stored report of a mirror lists this many tables, and only counts the others. It leaves out finished tables first. */
const copyReportTablesMax = 1_000;
/** Time after which an unchanged report is stored again, to show that the source runs. */
const copyReportAgainMs = 10_000;

export interface StoredReport extends CopyReport {
  readonly stageId: string;
  readonly atMs: number;
  /** The number of tables, of which the list may have only a part. */
  readonly tableCount: number;
}

interface Entry {
  /** Tells the pipeline from a deleted one with the same id, and from its earlier versions. */
  readonly owner: string;
  readonly atMs: number;
  readonly report: Omit<StoredReport, "atMs">;
}

const checkpointId = "conveyor/copy";
const phases = ["copying", "left out", "queued", "following"];

/** When each report has reached this router, by its monotonic clock. */
const arrivals: WeakMap<Entry, number> = new WeakMap();

/** Call it for each checkpoint that is saved while the router runs. */
export function noteReportArrival(state: GapState, key: string): void {
  const saved = state.checkpoints.get(key);
  if (saved?.checkpointId !== checkpointId) return;
  arrivals.set(jsonIn<Entry>(saved), systemClock.monotonicMs());
}

/** The clocks of routers can differ, so they count only for a report from before this router's start. */
export function reportAgeMs(state: GapState, stage: StageName): number {
  const entry = entryOf(state, stage)!, arrivalMs = arrivals.get(entry);
  return arrivalMs === undefined
    ? Math.abs(systemClock.nowMs() - entry.atMs)
    : systemClock.monotonicMs() - arrivalMs;
}

/** Stores a report. One that says the same as the last is stored only now and then. */
export async function keepReport(
  replicated: ReplicatedState,
  stage: StageName,
  given: CopyReport,
): Promise<void> {
  const { pipelineId, stageId } = stage;
  const { state } = replicated, atMs = Math.round(systemClock.nowMs());
  const owner = ownerOf(state, pipelineId);
  if (owner === undefined) return;
  const tables = given.tables
    .toSorted((a, b) => phases.indexOf(a.phase) - phases.indexOf(b.phase))
    .slice(0, copyReportTablesMax);
  const report = { ...given, stageId, tables, tableCount: given.tables.length };
  const last = entryOf(state, stage);
  if (
    last && reportAgeMs(state, stage) < copyReportAgainMs &&
    JSON.stringify(last.report) === JSON.stringify(report)
  ) return;
  const entry: Entry = { owner, atMs, report };
  await replicated.change(`store the progress of pipeline "${pipelineId}"`, {
    saveCheckpoint: {
      serviceId: gapKey(stage, "copy"),
      checkpointId,
      data: new TextEncoder().encode(JSON.stringify(entry)),
    },
  }, AbortSignal.timeout(replicated.timeoutMs(cursorTimeoutMs)));
}

/** A table that a mirror skips is not followed, whatever its source says. */
export function copyReports(
  state: GapState,
  pipelineId: string,
): StoredReport[] {
  const waits = waitsOf(state, pipelineId).map(waitReport);
  const names = new Set(waits.map(({ name }) => name));
  return entriesOf(state, pipelineId).map(({ atMs, report }) => ({
    ...report,
    tables: [
      ...waits.filter(({ name }) => mayHave(report, name)),
      ...report.tables.filter(({ name }) => !names.has(name)),
    ],
    atMs,
  }));
}

/** The pipelines that may have a report. It takes no digest of the others' ids. */
export function reportingPipelines(state: GapState): Readonly<Pipeline>[] {
  const owners = new Set(
    state.checkpoints.under(clusterKinds.notes.prefix)
      .filter((each) => each.checkpointId === checkpointId)
      .map((each) => jsonIn<Entry>(each).owner),
  );
  if (owners.size === 0) return [];
  return state.pipelines.list()
    .filter(({ pipelineId }) => owners.has(ownerOf(state, pipelineId)!));
}

/** The tables that the mirrors of a pipeline skip. A table that has lost its name to a held one is left out. */
export function storedWaits(state: GapState, pipelineId: string): StoredWait[] {
  const pipeline = state.pipelines.get(pipelineId);
  return (pipeline ? pathsOf(storedPlan(pipeline)) : []).flatMap(
    ({ mirror: { id: stageId } }) => {
      const all: StoredWait[] = JSON.parse(
        noteIn(state, { pipelineId, stageId }, waitsName) ?? "[]",
      );
      const held = new Set(all.filter(({ hold }) => hold).map(nameKey));
      return all.filter((wait) => wait.hold || !held.has(nameKey(wait)));
    },
  );
}

/** The stored waits, without the tables that the source no longer reports. */
export function waitsOf(state: GapState, pipelineId: string): StoredWait[] {
  const all = storedWaits(state, pipelineId);
  const entries = all.length > 0 ? entriesOf(state, pipelineId) : [];
  return all.filter(({ schema, name }) =>
    entries.length === 0 ||
    entries.some(({ report }) => mayHave(report, `${schema}.${name}`))
  );
}

function waitReport(
  { schema, name, waitsFor, isBlocked }: StoredWait,
): TableReport {
  const phase = isBlocked ? "left out" : "queued";
  return {
    name: `${schema}.${name}`,
    phase,
    rowsCopied: 0,
    rowsEstimated: 0,
    waitsFor,
    isBlocked,
  };
}

function mayHave(
  { tables, tableCount }: Entry["report"],
  name: string,
): boolean {
  return tables.length < tableCount ||
    tables.some((table) => table.name === name);
}

/** Names the tables that a mirror would leave incomplete if its pipeline ended now. */
export function copyWarnings(state: GapState, pipelineId: string): string[] {
  const skipped = waitsOf(state, pipelineId).map(({ schema, name }) =>
    `${schema}.${name}`
  );
  return copyReports(state, pipelineId).flatMap(({ tables }) => {
    const open = tables.filter(({ name, phase }) =>
      phase === "copying" || phase === "queued" || skipped.includes(name)
    );
    if (open.length === 0) return [];
    return `The copy of these tables is not complete, so the target lacks rows or values: ${
      listed(open.map(({ name }) => name))
    }`;
  });
}

/** By stage id, as messages have them. */
export function mirrorStatuses(
  state: GapState,
  pipelineId: string,
  isFailing: (stageId: string) => boolean,
): Record<string, MessageInit<MirrorStatus>> {
  return Object.fromEntries(
    copyReports(state, pipelineId).map((report) => [report.stageId, {
      tables: report.tables.map(({ isBlocked: _, ...table }) => ({
        ...table,
        rowsCopied: BigInt(table.rowsCopied),
        rowsEstimated: BigInt(Math.round(table.rowsEstimated)),
      })),
      tableCount: report.tableCount,
      heldBytes: BigInt(report.heldBytes),
      reportedAt: timestampOf(report.atMs),
      ageMs: reportAgeMs(state, { pipelineId, stageId: report.stageId }),
      isFailing: isFailing(report.stageId),
      unfollowed: unfollowedOf(state, pipelineId, report),
      warnings: [...report.warnings ?? []],
    }]),
  );
}

/** A table that waits is in the report. */
export function unfollowedOf(
  state: GapState,
  pipelineId: string,
  { stageId, tables }: StoredReport,
): string[] {
  const source = pathsOf(storedPlan(state.pipelines.get(pipelineId)!))
    .flatMap(({ path }) => path).find(({ id }) => id === stageId);
  const note = noteIn(state, { pipelineId, stageId }, unfollowedName);
  return (source ? unfollowedIn(note, source) : [])
    .filter((name) => !tables.some((table) => table.name === name));
}

/** The tables whose copies get no changes any more. An operator ends the reminder with `exclude`. */
export function unfollowedIn(
  note: string | undefined,
  { selector: { hosted } }: CompiledStage,
): string[] {
  const options = hosted?.kind === "connector" ? hosted.options : "{}";
  const isExcluded = matcherOf(JSON.parse(options).exclude);
  return (JSON.parse(note ?? "[]") as string[]).filter((table) => {
    const [schema, ...name] = table.split(".");
    return !isExcluded(schema!, name.join("."));
  });
}

function entriesOf(state: GapState, pipelineId: string): Entry[] {
  return state.checkpoints.under(gapKeysOf(pipelineId))
    .filter((each) => each.checkpointId === checkpointId)
    .map(jsonIn<Entry>)
    .filter(({ owner }) => owner === ownerOf(state, pipelineId));
}

function entryOf(state: GapState, stage: StageName): Entry | undefined {
  return entriesOf(state, stage.pipelineId)
    .find(({ report }) => report.stageId === stage.stageId);
}

function ownerOf({ pipelines }: GapState, id: string): string | undefined {
  const pipeline = pipelines.get(id);
  return pipeline && `${pipeline.createdAtMs}/${pipeline.version}`;
}
