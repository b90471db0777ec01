/** What `once` and a replay on a data directory share: their flags, their signals, and the stored pipeline. */
import process from "node:process";
import { invalidArgument } from "../../../base/errors.ts";
import { onEndSignal } from "../../../base/platform.ts";
import { msOf } from "../../../base/wire_time.ts";
import type { Flags } from "../../arguments/flags.ts";
import type { CallOptions } from "../../../core/net/transport.ts";
import {
  endlessFaults,
  inputFaults,
} from "../../../pipelines/plan/checks/once_checks.ts";
import type { Plan } from "../../../pipelines/plan/plan.ts";
import { storedPlan } from "../../../pipelines/plan/stored_plan.ts";
import { ownRunKey } from "../../../router/handlers/audit.ts";
import type { LocalRouter } from "../../../router/once/local_router.ts";
import { durationRule, readDuration } from "../../../../proto/time_text.ts";
import { AdminClient } from "../../../pipelines/apply/admin_client.ts";
import { onceWaitMs } from "../../../../clients/limits.ts";
import type { Call } from "../../command.ts";
import type { FilePipeline } from "../../../pipelines/files/pipeline_file.ts";
import { applied } from "../../../pipelines/apply/applied.ts";
import { Ids } from "../../../pipelines/plan/shown_ids.ts";

/** Throws InvalidArgument if the pipeline cannot run once. */
export function requireEnd(
  { plan, refusal }: FilePipeline,
  own?: readonly string[],
): void {
  const faults = [...endlessFaults(plan, own), ...inputFaults(plan)];
  if (faults.length > 0) throw refusal(faults);
}

/** Stores the pipeline, whatever its `enabled` says. Each run gets the warnings of `apply`, not only the first. */
export async function store(
  { transport, records }: LocalRouter,
  { config, refusal }: Pick<FilePipeline, "config" | "refusal">,
  options: CallOptions,
  onWarning: (warning: string) => void,
): Promise<Plan> {
  const warnings = new Set<string>();
  try {
    const outcome = await applied(
      new AdminClient(transport),
      { config: { ...config, enabled: true }, refusal },
      {
        ...options,
        metadata: { [ownRunKey]: "true" },
        onWarning: (warning) => warnings.add(warning),
      },
    );
    const plan = storedPlan(records.state.pipelines.shownAs(config.id)!);
    // The run itself reports a stage that cannot work.
    const found = outcome === "unchanged" &&
      await records.hosted.check(plan, { plan }).catch(() => undefined);
    const { text } = Ids.showing(plan.config);
    for (const each of found ? found.warnings : []) warnings.add(text(each));
    await records.supervisor.caughtUp();
    return plan;
  } finally {
    for (const warning of warnings) onWarning(warning);
  }
}

export function waitOf(flags: Flags): { waitMs: number; isWaitGiven: boolean } {
  const text = flags.text("wait");
  if (text === undefined) return { waitMs: onceWaitMs, isWaitGiven: false };
  const waitMs = msOf(readDuration(text)) ?? -1;
  if (waitMs >= 0) return { waitMs, isWaitGiven: true };
  throw invalidArgument("--wait", durationRule, text);
}

/** The second signal ends the process at once. `borrowed` names what that would leave behind. */
export function endSignal(
  { note }: Call,
  stack: AsyncDisposableStack,
  borrowed: readonly string[] = [],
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
