/**
 * Sends the pipelines of `apply` in waves, and the readers that must change together in one call. Reports each pipeline in
 * the order of the files.
 */
import type { PipelineConfig } from "../../../../proto/messages/router.ts";
import type { AdminClient } from "../../../pipelines/apply/admin_client.ts";
import { applied, plansOnce } from "../../../pipelines/apply/applied.ts";
import {
  type ApplyResult,
  ApplyRun,
  isUnanswered,
} from "../../../pipelines/apply/apply_run.ts";
import {
  applyOrder,
  type ApplyStep,
  filesOf,
  stoppedIdsOf,
} from "../../../pipelines/apply/joint_calls.ts";
import type { FilePipeline } from "../../../pipelines/files/pipeline_file.ts";
import { predecessorsAmong } from "../../../pipelines/apply/predecessors.ts";
import { systemClock } from "../../../base/clock.ts";
import { Code, ConveyorError, hasCode } from "../../../base/errors.ts";
import { Plan } from "../../../pipelines/plan/plan.ts";
import type { Call } from "../../command.ts";
import { pacedWaves, waveSizes } from "./apply_waves.ts";
import { changeOptions } from "./pipelines.ts";

/** After a wave that has taken longer, `apply` sends fewer pipelines at once. */
const applySlowWaveMs = 1_000;

/** Returns the pipelines that the router has accepted. Pruned readers stop together with the others. */
export async function applyAll(
  call: Call,
  admin: AdminClient,
  pipelines: readonly FilePipeline[],
  prunedIds: readonly string[] = [],
): Promise<readonly PipelineConfig[]> {
  await using joint = await call.session.joint();
  const options = changeOptions(call);
  const isSingle = pipelines.length + prunedIds.length < 2;
  const stored = isSingle
    ? undefined
    : await admin.listPipelines(true).catch(unlessUnavailable);
  const cluster = isSingle ? undefined : await joint.cluster({}, stored ?? []);
  const steps: readonly ApplyStep[] = cluster
    ? applyOrder(pipelines, prunedIds, cluster)
    : [{ alone: pipelines }];

  const plans = plansOnce(admin);
  let sent: Promise<void>[] = [];
  const run = new ApplyRun({
    ...joint.port(options),
    applyOne(file, own) {
      const earlier = [...sent];
      // The warnings of unchanged pipelines must know what the earlier files have changed.
      const all = () => Promise.all(earlier).then(plans);
      return applied(admin, file, { ...options, ...own }, all);
    },
  }, cluster && predecessorsAmong(pipelines, prunedIds, cluster.stored));
  using report = new Report(call, pipelines, run.results);

  const allWaves = await wavesOf(admin, pipelines, stored);
  const waveOf = new Map(
    allWaves.flatMap((wave) => wave.map((file) => [file, wave] as const)),
  );
  // A wave can take twice as long as the one before it, and must end well within --timeout-ms.
  const { timeoutMs = Infinity } = options;
  const slowMs = Math.min(applySlowWaveMs, timeoutMs / 4);
  for (const { alone, call: each } of steps) {
    const waves = [...Map.groupBy(alone, (it) => waveOf.get(it)).values()];
    for (const wave of pacedWaves(waves, slowMs, systemClock)) {
      sent = [];
      for (const file of wave) sent.push(run.alone(file));
      for (const each of sent) await report.after(each);
      run.requireRouter(wave);
    }
    if (each === undefined) continue;
    await run.jointly(each, { retire: stoppedIdsOf(each) });
    report.catchUp();
    run.requireRouter(filesOf(each));
  }
  run.warnOfPredecessors(prunedIds);
  return report.accepted;
}

/** Prints each result once all earlier files have theirs. At its end, it prints the rest. */
class Report implements Disposable {
  readonly accepted: PipelineConfig[] = [];
  readonly #call: Call;
  readonly #files: readonly FilePipeline[];
  readonly #results: ReadonlyMap<FilePipeline, ApplyResult>;
  #printed = 0;

  constructor(
    call: Call,
    files: readonly FilePipeline[],
    results: ReadonlyMap<FilePipeline, ApplyResult>,
  ) {
    this.#call = call;
    this.#files = files;
    this.#results = results;
  }

  /** Only a terminal gets the line of progress meanwhile. */
  async after(work: Promise<void>): Promise<void> {
    const { isWatched, print } = this.#call;
    const total = this.#files.length;
    const shows = isWatched && total > 1;
    const done = this.#results.size;
    if (shows) print("stderr", `${done} of ${total} pipelines done\r`);
    await work;
    if (shows) print("stderr", "\x1b[K");
    this.catchUp();
  }

  catchUp(): void {
    while (this.#results.has(this.#files[this.#printed]!)) this.#printNext();
  }

  [Symbol.dispose](): void {
    while (this.#printed < this.#files.length) this.#printNext();
  }

  #printNext(): void {
    const { say, note, fail } = this.#call;
    const file = this.#files[this.#printed++]!;
    const { warnings = [], outcome } = this.#results.get(file) ?? {};
    for (const warning of warnings) note(`Warning: ${warning}`);
    if (outcome === undefined || isUnanswered(outcome)) return;
    if (outcome instanceof ConveyorError) return fail(outcome);
    const { config } = file;
    const state = config.enabled ? "" : ", and is disabled";
    say(`pipeline "${config.id}" ${outcome}${state}`);
    this.accepted.push(config);
  }
}

/** Each pipeline goes alone if the caller may not ask for the bounds, or the router cannot list what it has. */
async function wavesOf(
  admin: AdminClient,
  pipelines: readonly FilePipeline[],
  stored: readonly PipelineConfig[] | undefined,
): Promise<readonly FilePipeline[][]> {
  const bounds = pipelines.length > 1 &&
    await admin.hostedBounds().catch(unlessUnavailable);
  if (!bounds || !stored) return pipelines.map((each) => [each]);
  const left = [...pipelines];
  const storedPlans = stored.map((config) => new Plan(config));
  return waveSizes(pipelines.map(({ plan }) => plan), storedPlans, bounds)
    .map((size) => left.splice(0, size));
}

function unlessUnavailable(error: unknown): undefined {
  if (hasCode(error, Code.Unavailable)) throw error;
}
