/** Finds the sources that wait for the room of other pipelines, and warns before all sources do. */
import type { Finding } from "../../core/monitoring/problems/finding.ts";
import type { Crowding } from "../../core/flow/admission/crowding.ts";

/** Pipelines that a problem names as the holders of the room for records. */
const namedHoldersMax = 5;

export function* roomFindings(crowding: Crowding): Iterable<Finding> {
  const { starved, isShort } = crowding;
  if (starved.length === 0 && !isShort) return;
  const { holders } = crowding;
  if (isShort) {
    const text =
      "Little room for records is left, so all sources may soon wait";
    yield {
      kind: "room_short",
      text,
      detail: holders.length > 0 ? heldBy(holders) : undefined,
    };
  }
  for (const { run: { pipeline }, stage } of starved) {
    const others = holders.filter((id) => id !== pipeline.id);
    if (others.length === 0) continue;
    yield {
      kind: "source_starved",
      pipeline: pipeline.id,
      stage: pipeline.stages[stage]!.id,
      text: "The source waits for room that other pipelines hold",
      detail: heldBy(others),
    };
  }
}

function heldBy(ids: readonly string[]): string {
  const named = ids.slice(0, namedHoldersMax).join(", ");
  const more = ids.length - namedHoldersMax;
  return `held by ${named}${more > 0 ? ` and ${more} more` : ""}`;
}
