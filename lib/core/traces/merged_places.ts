// Pure: no I/O, no clock, no randomness.
/**
 * Merges the answers of all processes about a record. Several may report its number as settled or refused. The result
 * has that state once, and only if no stage and no dead letter has the record.
 */
import { RecordState } from "../../../proto/messages/trace.ts";
import type { Places } from "../flow/admission/record_places.ts";

const { Settled, Refused } = RecordState;

const behindBuffer =
  "the durable buffer gave the record a new number; it may still wait, or be a dead letter";

/** `buffered` has the ids of the source's pipelines with a durable buffer. There, settled does not mean delivered. */
export function mergedPlaces(
  all: Places,
  buffered: readonly string[] = [],
): Places {
  const inBuffers = buffered.filter((id) => {
    const own = all.filter(({ pipelineId }) =>
      !pipelineId || pipelineId === id
    );
    return merged(own).some(({ state }) => state === Settled);
  });
  const isReplaced = ({ state, pipelineId }: Places[number]) =>
    state === Settled &&
    inBuffers.some((id) => !pipelineId || pipelineId === id);
  return [
    ...merged(all).filter((place) => !isReplaced(place)),
    ...inBuffers.map((pipelineId) => ({
      state: Settled,
      pipelineId,
      reason: behindBuffer,
    })),
  ];
}

function merged(all: Places): Places {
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
