/** Finds the problems that both a router and a sidecar can have. */
import { canBoundHttp } from "../../base/bounded_http.ts";
import type { Clock } from "../../base/clock.ts";
import { memoryBounds } from "../../base/memory_limit.ts";
import { eventLastsMs } from "../../core/monitoring/limits.ts";
import type {
  Finder,
  Finding,
} from "../../core/monitoring/problems/finding.ts";
import { Growth } from "../../core/monitoring/problems/growth.ts";
import { explained } from "../../core/monitoring/problems/usual_causes.ts";
import type { ProcessMetrics } from "../../core/monitoring/process_metrics.ts";
import type { Guard } from "../../core/net/access/guard.ts";
import { latestPortRefusal } from "../../core/net/rpc/port_bounds.ts";
import { expiresSoon } from "../../core/net/tls/expiry.ts";
import type { Flow } from "../../core/flow/front/flow.ts";
import type { PullTroubles } from "../status/flow_activity.ts";
import { heldSources } from "./held_sources.ts";
import { roomFindings } from "./room_finder.ts";
import { stageFinder } from "./stage_finder.ts";

/** Refusals count as continuous if no pause between them is this long. */
const refusalPauseMs = 300_000;
/** A process is overloaded while its event loop is mostly later than this. */
const overloadedLagMs = 100;

export interface ProcessParts {
  readonly clock: Clock;
  readonly flow: Pick<
    Flow,
    "usedRuns" | "counters" | "entriesOfSource" | "crowding"
  >;
  readonly pulls: Pick<PullTroubles, "troubles">;
  readonly guard: Pick<
    Guard,
    "expiries" | "callsWithoutRole" | "tokensFault" | "tokensUnread"
  >;
  readonly process: Pick<ProcessMetrics, "usualLagMs">;
  /** The id that operators use for a pipeline. A sidecar knows only the stored one. */
  readonly shownId?: (pipelineId: string) => string;
}

export function processFinders(parts: ProcessParts): Finder[] {
  return [
    stageFinder(parts.flow, parts.clock),
    () => failingSources(parts),
    () =>
      heldSources(
        parts.flow.crowding.sharedWaits,
        parts.shownId ?? ((id) => id),
      ),
    () => roomFindings(parts.flow.crowding),
    () => refusedClients(parts),
    unboundedHttp,
    refusalFinder(parts),
    () => certificates(parts),
    () => invalidTokens(parts),
    () => overload(parts),
  ];
}

export function* invalidPipelines(ids: Iterable<string>): Iterable<Finding> {
  for (const pipeline of ids) {
    const text =
      "The pipeline does not run, because it is invalid in this version";
    yield { kind: "pipeline_invalid", pipeline, text };
  }
}

function* failingSources({ flow, pulls }: ProcessParts): Iterable<Finding> {
  for (const [sourceId, failure] of pulls.troubles()) {
    for (const { run: { pipeline }, stage } of flow.entriesOfSource(sourceId)) {
      yield {
        kind: "source_failing",
        pipeline: pipeline.id,
        stage: pipeline.stages[stage]!.id,
        text: "The source cannot be read",
        ...explained(failure),
      };
    }
  }
}

function refusalFinder({ clock, flow, guard }: ProcessParts): Finder {
  const losses = new Growth(clock, eventLastsMs);
  const refusals = new Growth(clock, refusalPauseMs);
  return function* () {
    if (losses.isRecent(flow, flow.counters.neverTaken)) {
      const text = "A source sends records that are malformed or too large";
      yield { kind: "records_never_taken", text };
    }
    if (refusals.isRecent(flow, flow.counters.rejected)) {
      const text = "Records of a source are rejected again and again";
      yield { kind: "records_rejected", text };
    }
    if (refusals.isRecent(guard, guard.callsWithoutRole)) {
      const text = "Clients keep calling without the role that they need";
      yield { kind: "calls_without_role", text };
    }
  };
}

function* refusedClients({ clock }: ProcessParts): Iterable<Finding> {
  const refusal = latestPortRefusal();
  if (!refusal || clock.monotonicMs() - refusal.atMs > eventLastsMs) return;
  const text = "A port has refused clients";
  yield { kind: "clients_refused", text, detail: refusal.reason };
}

function* unboundedHttp(): Iterable<Finding> {
  if (canBoundHttp() || memoryBounds().connections === Infinity) return;
  const text =
    "This Deno cannot bound the clients of HTTP ports, so many clients can exceed the memory limit";
  yield { kind: "http_unbounded", text };
}

function* certificates({ guard, clock }: ProcessParts): Iterable<Finding> {
  for (const { use, atMs } of guard.expiries) {
    if (!expiresSoon(atMs, clock.nowMs())) continue;
    const end = new Date(atMs).toISOString();
    const text = `The ${use} certificate is not valid after ${end}`;
    yield { kind: "certificate", subject: use, text };
  }
}

function* invalidTokens({ guard }: ProcessParts): Iterable<Finding> {
  if (guard.tokensUnread !== undefined) {
    yield {
      kind: "tokens_invalid",
      subject: "file",
      text: "The tokens file cannot be read, so its old tokens stay in use",
      detail: guard.tokensUnread,
      nextStep:
        "Restore the file, and let the process read it. No restart is needed",
    };
  }
  if (guard.tokensFault === undefined) return;
  yield {
    kind: "tokens_invalid",
    text: "The tokens file has an invalid line, which gives no role",
    detail: guard.tokensFault,
  };
}

function* overload({ process }: ProcessParts): Iterable<Finding> {
  if (process.usualLagMs <= overloadedLagMs) return;
  yield {
    kind: "overloaded",
    text: "The process has more work than it can do",
  };
}
