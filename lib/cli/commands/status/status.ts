/**
 * `status`: shows the stages of pipelines. Each router processes its own share of the records, so
 * all routers named by `--router` are asked. The first one also reports the sidecars: their share
 * is added to that of a single router, and has its own form if there are several. The table has the sums.
 */
import { systemClock } from "../../../base/clock.ts";
import { ownEntry } from "../../../base/own_entry.ts";
import { pause } from "../../../base/pause.ts";
import { podLines } from "./pod_lines.ts";
import { withBufferStages } from "../../../core/topology/buffer_stages.ts";
import { idleStatus, sumOf } from "../../../router/handlers/stage_status.ts";
import {
  type StageStatus,
  StageType,
} from "../../../../proto/messages/router.ts";
import { schema } from "../../../../proto/schema.ts";
import type {
  AdminClient,
  PipelineDescription,
} from "../../../pipelines/apply/admin_client.ts";
import { type Form, writeForm } from "../../../../clients/forms/write_form.ts";
import type { Call } from "../../command.ts";
import { noteAlert, noteUnasked, onEachRouter } from "../../each_router.ts";
import { mirrorText } from "../mirror/mirrors.ts";
import { type Column, fieldAt, rowsOf } from "../../output.ts";
import { existing } from "../pipelines/pipelines.ts";
import { bufferTexts, lagText, oldestText } from "./lag_text.ts";
import { limitLines } from "./limit_lines.ts";
import { scheduleField, scheduleLines } from "./schedule_lines.ts";
import { stageSums } from "./stage_sums.ts";
import { stateLines, stateOf } from "./state_lines.ts";
import type { PipelineState } from "../../../core/monitoring/pipeline_state.ts";
import { StatusProblems } from "./problems.ts";
import { troubleText } from "./trouble_text.ts";

const stageType = schema.lookupType("conveyor.router.StageStatus");
const mirrorType = schema.lookupType("conveyor.router.MirrorStatus");
const lagType = schema.lookupType("conveyor.router.SourceLag");
const gapsType = schema.lookupType("conveyor.router.StageGaps");
/** Time that `--rate` measures. */
const rateMs = 1_000;

const columns: readonly Column[] = [
  ["PIPELINE", "pipeline_id"],
  ["STAGE", "stage_id"],
  ["TYPE", "stage_type"],
  ["DONE", (form) => `${passedOn(form)}`],
  ["WAITING", "records_buffered"],
  ["ERRORS", "errors"],
  ["LATENCY MS", latencyText],
];

/**
 * Records that the stage forwarded, or that a sink wrote. Filtered, dropped and dead records have
 * their own columns.
 */
function passedOn(form: Form): number {
  const [done, filtered, dead] = [
    "records_processed",
    "records_filtered",
    "records_dead_lettered",
  ].map((name) => Number(fieldAt(form, name)));
  // If a transform split a record, its parts may have ended in several ways.
  return Math.max(0, done! - filtered! - dead!);
}

function latencyText(form: Form): string {
  return `${Math.round(Number(fieldAt(form, "avg_latency_ms")) * 100) / 100}`;
}

/** A form has these counts only if they are above 0. */
const rareCounts = [
  ["MISSED", "records_missed"],
  ["SKIPPED", "records_skipped"],
  ["REPEATED", "records_repeated"],
] as const;

/** The columns of records that ended here. Each is shown only if it tells something. */
function endedColumns(forms: readonly Form[]): Column[] {
  const count = (form: Form, name: string) => Number(fieldAt(form, name));
  const some = (name: string) => forms.some((form) => count(form, name) > 0);
  // Dead letters can be replayed, discarded, or sent to a service.
  const someAreGone = forms.some((form) =>
    count(form, "records_dead_lettered") > count(form, "dead_letters")
  );
  const shown: Column[] = [];
  if (some("records_filtered")) shown.push(["FILTERED", "records_filtered"]);
  if (someAreGone) shown.push(["FAILED", "records_dead_lettered"]);
  if (some("dead_letters")) shown.push(["DEAD LETTERS", "dead_letters"]);
  for (const [head, name] of rareCounts) {
    if (some(name)) shown.push([head, (form) => `${count(form, name) || 0}`]);
  }
  return shown;
}

/** Columns that are shown only if a stage has a text for them. */
const behindColumns = [["LAG", lagText], ["OLDEST", oldestText]] as const;
const routerColumn: Column = ["ROUTER", "router"];
const rateColumn: Column = ["RECORDS/S", "records_per_second"];

export async function status(call: Call): Promise<void> {
  const problems = new StatusProblems(call);
  await showStages(call, problems);
  problems.check();
}

async function showStages(call: Call, problems: StatusProblems): Promise<void> {
  const { session, flags, words: [id] } = call;
  const withRate = flags.isSet("rate");
  const forms: Form[] = [];
  /** The tables of each mirror, by the name of its source. */
  const mirrors = new Map<string, string>();
  const warnings = new Set<string>();
  const placeLines = new Set<string>();
  const configs = new Map<string, PipelineDescription["config"]>();
  const states = new Map<string, PipelineState>();
  const leaseLines: string[] = [];
  const isAlone = session.routers.length === 1;
  let includeSidecars = true;
  const answered = await onEachRouter(
    call,
    (router) => session.admin([router]),
    async (admin, router) => {
      // Without a leader, the next calls fail.
      await Promise.all([
        admin.clusterStatus().then((it) => noteAlert(it, call.note), () => {}),
        problems.ask(admin),
      ]);
      const places = isAlone
        ? [{ router, statusesOf: allStatuses }]
        : includeSidecars
        ? [
          { router, statusesOf: ownStatuses },
          { router: "sidecars", statusesOf: sidecarStatuses },
        ]
        : [{ router, statusesOf: ownStatuses }];
      const before = withRate
        ? await look(admin, id, includeSidecars)
        : undefined;
      if (before) await pause(rateMs);
      const now = await look(admin, id, includeSidecars);
      includeSidecars = false;
      const [first] = now.found.values();
      if (first) leaseLines.push(...leaseTexts(router, first));
      for (const each of now.found.values()) {
        configs.set(each.config.id, each.config);
        const state = states.getOrInsert(
          each.config.id,
          stateOf(each, problems.open),
        );
        for (const text of each.status.lagWarnings) warnings.add(text);
        for (const text of [...bufferTexts(each), ...placeTexts(each)]) {
          placeLines.add(text);
        }
        for (const [stageId, mirror] of Object.entries(each.status.mirrors)) {
          const name = `${each.config.id}/${stageId}`;
          const { enabled } = each.status;
          mirrors.set(
            name,
            mirrorText(name, mirror, id !== undefined, enabled),
          );
        }
        for (const { router, statusesOf } of places) {
          const statuses = statusesOf(each);
          if (statuses === undefined) continue;
          forms.push(
            ...stagesOf(each).map((stage) => ({
              router,
              pipeline_id: each.config.id,
              enabled: each.status.enabled,
              ...state && { pipeline_state: state },
              stage_id: stage.id,
              stage_type: typeNameOf(stage.stageType),
              ...stageForm(ownEntry(statuses, stage.id) ?? idleStatus),
              ...router === "sidecars"
                ? { dead_letters: 0n }
                : ofRouter(each, stage.id),
              ...gapsOf(each, stage.id),
              ...mirrorOf(each, stage.id),
              ...scheduleField(each, stage.id),
              ...before &&
                {
                  records_per_second: rateOf(
                    before,
                    now,
                    each.config.id,
                    (pipeline) => ownEntry(statusesOf(pipeline), stage.id),
                  ),
                },
            })),
          );
        }
      }
    },
  );
  if (answered === 0) return problems.lines.forEach((it) => call.note(it));
  const isByRouter = flags.isSet("by-router");
  const rows = isAlone || isByRouter ? forms : stageSums(forms);
  call.show({
    forms,
    table: () =>
      rowsOf([
        ...isByRouter ? [routerColumn] : [],
        ...columns.slice(0, 4),
        ...endedColumns(rows),
        columns[4]!,
        ...behindColumns.filter(([, text]) => rows.some(text)),
        ...columns.slice(5),
        ...withRate ? [rateColumn] : [],
        ["TROUBLE", (form) => troubleText(form, problems.open)],
      ], rows),
    below: [
      ...stateLines(states),
      ...limitLines(forms, !isAlone),
      ...mirrors.values(),
      ...scheduleLines(forms, systemClock.nowMs()),
      ...placeLines,
      ...await podLines(session, [...configs.values()]),
      ...leaseLines,
      ...problems.lines,
    ],
  });
  for (const text of warnings) call.note(text);
  await noteUnasked(call);
}

/** A stage that an update has removed is listed while it has gaps or dead letters. */
function stagesOf(
  { config, status }: PipelineDescription,
): readonly { readonly id: string; readonly stageType: StageType }[] {
  const { stages } = withBufferStages(config);
  const removed = Object.keys({ ...status.gaps, ...status.deadLetters })
    .filter((id) => !stages.some((stage) => stage.id === id));
  return [
    ...stages,
    ...removed.map((id) => ({
      id,
      stageType: ownEntry(status.gaps, id)
        ? StageType.Source
        : StageType.Unspecified,
    })),
  ];
}

/** The stages that run only on some routers. A lack is a trouble of its stage instead. */
function placeTexts({ config, status }: PipelineDescription): string[] {
  return status.excludedRouters.filter(({ isLack }) => !isLack).map((
    { stageId, reason },
  ) => `${config.id}/${stageId} does not run on every router: ${reason}`);
}

function leaseTexts(router: string, { status }: PipelineDescription): string[] {
  const { leasesLost: lost, partitionsTakenOver: taken } = status;
  const counts = [
    ...lost > 0 ? [`leases lost: ${lost}`] : [],
    ...taken > 0 ? [`partitions taken over after a lost lease: ${taken}`] : [],
  ];
  return counts.length > 0 ? [`Router ${router}: ${counts.join(", ")}`] : [];
}

function stageForm(status: StageStatus): object {
  const { records_repeated, ...form } = writeForm(
    stageType,
    status,
    true,
  ) as Record<string, Form>;
  return status.recordsRepeated > 0 ? { ...form, records_repeated } : form;
}

function ofRouter({ status }: PipelineDescription, stageId: string): object {
  const lag = ownEntry(status.lags, stageId);
  return {
    dead_letters: ownEntry(status.deadLetters, stageId) ?? 0n,
    ...status.leasesLost > 0 && { leases_lost: status.leasesLost },
    ...status.partitionsTakenOver > 0 &&
      { partitions_taken_over: status.partitionsTakenOver },
    ...lag && { lag: writeForm(lagType, lag, true) },
  };
}

function gapsOf({ status }: PipelineDescription, stageId: string): object {
  const gaps = ownEntry(status.gaps, stageId);
  return gaps ? { gaps: writeForm(gapsType, gaps, true) } : {};
}

function mirrorOf({ status }: PipelineDescription, stageId: string): object {
  const mirror = ownEntry(status.mirrors, stageId);
  return mirror ? { mirror: writeForm(mirrorType, mirror, true) } : {};
}

/** A newer router may have types that this version does not know. */
function typeNameOf(type: StageType): string {
  return (StageType[type] ?? `${type}`).toLowerCase();
}

/** The pipelines at one moment. */
interface Look {
  readonly atMs: number;
  /** By id. */
  readonly found: ReadonlyMap<string, PipelineDescription>;
}

async function look(
  admin: AdminClient,
  id: string | undefined,
  includeSidecars: boolean,
): Promise<Look> {
  const options = { includeSidecars, includeLag: true };
  const all = id === undefined
    ? await admin.describePipelines(options)
    : [await existing(admin, id, options)];
  const found = new Map(all.map((each) => [each.config.id, each]));
  return { atMs: systemClock.monotonicMs(), found };
}

/**
 * Records per second between two snapshots. A router that restarted in between counts from zero.
 */
function rateOf(
  before: Look,
  now: Look,
  pipelineId: string,
  stageOf: (pipeline: PipelineDescription) => StageStatus | undefined,
): number {
  const [last, present] = [before, now].map(({ found }) => {
    const same = found.get(pipelineId);
    return Number((same && stageOf(same))?.recordsProcessed ?? 0n);
  });
  const done = present! - last!;
  return Math.max(0, Math.round(done / (now.atMs - before.atMs) * 1_000));
}

type Statuses = Readonly<Record<string, StageStatus>>;

function ownStatuses({ status }: PipelineDescription): Statuses {
  return status.stageStatuses;
}

/** Undefined if no sidecar runs the pipeline. */
function sidecarStatuses(
  { status }: PipelineDescription,
): Statuses | undefined {
  const { sidecarStatuses } = status;
  return Object.keys(sidecarStatuses).length > 0 ? sidecarStatuses : undefined;
}

function allStatuses(pipeline: PipelineDescription): Statuses {
  const { status, config } = pipeline;
  return Object.fromEntries(
    withBufferStages(config).stages.map(({ id }) => [
      id,
      sumOf(
        ownEntry(status.stageStatuses, id),
        ownEntry(status.sidecarStatuses, id),
      ) ?? idleStatus,
    ]),
  );
}
