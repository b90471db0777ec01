// Pure: no I/O, no clock, no randomness.
/** Derives the target key of a stage from its settings. */
import type { Stage } from "../../../proto/messages/router.ts";
import { replacesNothing } from "./stage_settings.ts";
import type { CompiledStage, TargetKey } from "./types.ts";

/** What a connector knows from its options. */
interface TargetFacts {
  readonly replacesBy?: readonly string[] | undefined;
  readonly needsKey?: boolean;
}

/** For an unknown target, the router assumes that the record's key identifies a row. */
export const guessedKey: TargetKey = { parts: ["key"], from: "guess" };

/** Consumers that pull drop repeats. */
export function assumedKey(
  stage: CompiledStage,
  { replacesBy: parts = [] }: Stage,
  { replacesBy, needsKey }: TargetFacts = {},
): TargetKey | undefined {
  const { hosted } = stage.selector;
  if (parts.includes(replacesNothing)) return undefined;
  if (parts.length > 0) return { parts, from: "stage" };
  const writes = hosted?.kind === "function"
    ? hosted.network !== undefined && stage.kind === "transform"
    : stage.kind === "sink" && stage.delivery !== "pull";
  if (!writes || replacesBy?.length === 0) return undefined;
  if (replacesBy) return { parts: replacesBy, from: "connector" };
  // Nothing is known about the target of a service.
  return { ...guessedKey, needsKey: needsKey ?? hosted === undefined };
}
