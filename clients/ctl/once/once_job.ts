/** The steps of `once`. Only Deno can import this file. */
import process from "node:process";
import { systemClock } from "../../../lib/base/clock.ts";
import {
  asConveyorError,
  Code,
  invalidArgument,
  notAccepted,
} from "../../../lib/base/errors.ts";
import { configureLog } from "../../../lib/base/log.ts";
import { onEndSignal } from "../../../lib/base/platform.ts";
import { msOf } from "../../../lib/base/wire_time.ts";
import type { Flags } from "../../../lib/cli/flags.ts";
import { endlessFaults, removalFaults } from "../../../lib/plan/once_checks.ts";
import { BorrowedPlaces } from "../../../lib/router/local/borrowed_places.ts";
import { LocalRouter } from "../../../lib/router/local/local_router.ts";
import {
  type OnceOptions,
  OnceRun,
} from "../../../lib/router/local/once_run.ts";
import { durationRule, readDuration } from "../../../proto/time_text.ts";
import { AdminClient } from "../../admin_client.ts";
import { DeadLetterClient } from "../../dead_letter_client.ts";
import type { Call } from "../command.ts";
import { loadLetters } from "../letters/letter_file.ts";
import { chosenPipeline } from "../pipeline_file/chosen_pipeline.ts";
import type { FilePipeline } from "../pipeline_file/pipeline_file.ts";
import { applied } from "../pipelines/apply.ts";
import { changeOptions } from "../pipelines/pipelines.ts";
import { ProgressLine, reportRun } from "./once_report.ts";

export async function runOnce(call: Call): Promise<void> {
  const { flags, note } = call;
  const startMs = systemClock.monotonicMs();
  const dataDir = flags.text("data-dir"), replayed = flags.text("replay");
  if (dataDir !== undefined && replayed !== undefined) {
    throw notAccepted("--replay", 'with --data-dir, use "letters replay"');
  }
  const waitMs = waitOf(flags);
  const { plan, refusal } = await chosenPipeline(call);
  const endless = endlessFaults(plan);
  if (endless.length > 0) throw refusal(endless);
  const isBorrowing = dataDir === undefined && replayed === undefined;
  const removals = isBorrowing ? removalFaults(plan) : [];
  if (removals.length > 0) throw refusal(removals);
  // The pipeline runs whatever its `enabled` says. Nothing would read a buffer during a replay.
  const buffer = replayed ? undefined : plan.config.buffer;
  const config = { ...plan.config, buffer, enabled: true };
  const pipeline = (buffer ? plan.running : plan).pipeline!;
  const { id: pipelineId } = pipeline;

  await using stack = new AsyncDisposableStack();
  const line = stack.use(new ProgressLine());
  /** What a second signal would leave behind. */
  const borrowed: string[] = [];
  const options: OnceOptions = {
    waitMs,
    signal: endSignal(call, stack, borrowed),
    progress: (...now) => line.show(...now),
  };
  const router = stack.use(
    await LocalRouter.start({
      dataDir: dataDir ?? await temporaryFolder(stack, borrowed),
      creates: true,
      reads: replayed === undefined ? pipelineId : undefined,
    }),
  );
  if (isBorrowing) {
    const places = new BorrowedPlaces(plan, router.records.host);
    await places.requireFree(options);
    borrowed.push(...places.names);
    stack.defer(async () => {
      for (const warning of await places.remove()) note(`Warning: ${warning}`);
    });
  }
  const admin = new AdminClient(router.transport);
  const letters = new DeadLetterClient(router.transport);
  await store(call, admin, { config, refusal });
  await router.records.supervisor.caughtUp();

  const run = new OnceRun(router, pipeline, options);
  const loaded = replayed && await loadLetters(replayed, pipelineId, letters);
  const working = replayed
    ? run.watch(replay(letters, pipelineId))
    : run.read();
  const failure = await working
    .then(() => run.watch(router.records.finishSinks(waitMs)))
    .then(() => undefined, (error) => error);
  line.clear();
  await reportRun(call, {
    pipelineId,
    counts: { ...run.counts, ...loaded && { read: loaded } },
    elapsedMs: systemClock.monotonicMs() - startMs,
    gaps: (await admin.getPipeline(pipelineId))!.status.gaps,
    letters,
    failure,
  });
}

async function store(
  call: Call,
  admin: AdminClient,
  file: Pick<FilePipeline, "config" | "refusal">,
): Promise<void> {
  // The user has only run a file, so the audit line of this change would be noise.
  configureLog({ level: "WARN" });
  try {
    await applied(admin, file.config, changeOptions(call));
  } catch (thrown) {
    const { code, details } = asConveyorError(thrown);
    const isTold = code === Code.InvalidArgument && details.length > 0;
    throw isTold ? file.refusal(details) : thrown;
  } finally {
    configureLog();
  }
}

async function replay(
  letters: DeadLetterClient,
  pipelineId: string,
): Promise<void> {
  // The report lists the dead letters that stay.
  for await (const _ of letters.replay({ pipelineId })) continue;
}

function waitOf(flags: Flags): number {
  const text = flags.text("wait") ?? "1m";
  const waitMs = msOf(readDuration(text)) ?? -1;
  if (waitMs >= 0) return waitMs;
  throw invalidArgument("--wait", durationRule, text);
}

/** The second signal ends the process at once. */
function endSignal(
  { note }: Call,
  stack: AsyncDisposableStack,
  borrowed: readonly string[],
): AbortSignal {
  const ending = new AbortController();
  stack.defer(onEndSignal(() => {
    if (!ending.signal.aborted) {
      note("Stopping. A second signal stops at once, without cleaning up");
      return ending.abort();
    }
    for (const name of borrowed) note(`Warning: ${name} may be left behind`);
    process.exit(130);
  }));
  return ending.signal;
}

async function temporaryFolder(
  stack: AsyncDisposableStack,
  borrowed: string[],
): Promise<string> {
  const folder = await Deno.makeTempDir({ prefix: "conveyor-once-" });
  borrowed.push(`the folder "${folder}"`);
  stack.defer(() => Deno.remove(folder, { recursive: true }));
  return folder;
}
