/**
 * The options that only say how failures are handled: `on_error`, `on_unavailable`, `retry` and `dead_letter`. They
 * change no route and no order, so a running version can take them while its records stay where they are.
 */
import { isDeepStrictEqual } from "node:util";
import type { PipelineConfig, Stage } from "../../../proto/messages/router.ts";
import type { CompiledPipeline, CompiledStage } from "./types.ts";

/** True if these options differ, and nothing else that a record can notice. */
export function changesOnlyPolicies(
  before: CompiledPipeline,
  after: CompiledPipeline,
): boolean {
  const isSame = (part: (config: PipelineConfig) => unknown): boolean =>
    isDeepStrictEqual(part(before.config), part(after.config));
  return !isSame(allPolicies) && isSame(withoutPolicies);
}

export function haveSamePolicies(a: CompiledStage, b: CompiledStage): boolean {
  return isDeepStrictEqual(policiesOf(a), policiesOf(b));
}

function policiesOf(stage: Stage | CompiledStage): unknown {
  return [stage.onError, stage.onUnavailable, stage.retry];
}

function allPolicies({ stages, deadLetter }: PipelineConfig): unknown {
  return [stages.map(policiesOf), deadLetter];
}

function withoutPolicies({ stages, edges, unrouted }: PipelineConfig): unknown {
  const blank = { onError: null, onUnavailable: null, retry: null };
  return [stages.map((stage) => ({ ...stage, ...blank })), edges, unrouted];
}
