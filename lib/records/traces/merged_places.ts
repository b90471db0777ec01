// Pure: no I/O, no clock, no randomness.
/**
 * Joins what all processes say about a record. Many of them know that its number is settled or refused. That is said
 * once, and only if no stage and no dead letter has the record.
 */
import { RecordState } from "../../../proto/messages/trace.ts";
import type { Places } from "../flow/admission/record_places.ts";

const { Settled, Refused } = RecordState;

export function mergedPlaces(all: Places): Places {
  const { ofNumber = [], ofRecord = [] } = Object.groupBy(
    all,
    ({ state }) =>
      state === Settled || state === Refused ? "ofNumber" : "ofRecord",
  );
  const byPipeline = Map.groupBy(ofNumber, ({ pipelineId = "" }) => pipelineId);
  const rest = [...byPipeline]
    .filter(([id]) =>
      !ofRecord.some(({ pipelineId }) => id === "" || id === pipelineId)
    )
    .map(([pipelineId, places]) => ({
      // A record that one router has refused may have settled at another one.
      state: places.some(({ state }) => state === Settled) ? Settled : Refused,
      pipelineId,
    }));
  return [...ofRecord, ...rest];
}
