/**
 * Finds a record in a flow. It searches the records in flight when an operator asks, so the flow keeps nothing for
 * this purpose.
 */
import { timestampOf } from "../../../base/wire_time.ts";
import {
  type RecordPlace,
  RecordState,
} from "../../../../proto/messages/trace.ts";
import { recordPlacesMax } from "../../limits.ts";
import type { AckTracker } from "../acks/ack_tracker.ts";
import { settledRecord } from "../acks/partition_window.ts";
import { type IdTest, idTestOf, type RecordName } from "../traces/sighting.ts";
import { progressName } from "./progress_name.ts";
import type { SessionHost } from "./session_host.ts";
import type { SourceSession } from "./source_session.ts";

export type Places = readonly Partial<RecordPlace>[];

export function placesOf(
  name: RecordName,
  host: SessionHost,
  sessions: Iterable<SourceSession>,
): Places {
  const isIt = idTestOf(name);
  const { clock } = host.context.ports;
  const epochMs = clock.nowMs() - clock.monotonicMs();
  const arrived = [...sessions].flatMap(({ waitingBatches }) => waitingBatches)
    .filter(({ view: { ids } }) =>
      ids.partitions.subarray(0, ids.count).some((_, i) => isIt(ids, i))
    )
    .map(({ arrivedMs }) => ({
      state: RecordState.Arrived,
      since: timestampOf(epochMs + arrivedMs),
    }));
  return [
    ...arrived,
    ...inStages(isIt, host, epochMs),
    ...inWindows(name, host),
  ].slice(0, recordPlacesMax);
}

/** The slots of the records that arrived with a certain id. This checks every record in flight. */
function slotsOf(isIt: IdTest, tracker: AckTracker): ReadonlySet<number> {
  const slots = new Set<number>();
  for (let slot = 1; slot < tracker.slotsEnd; slot++) {
    if (!tracker.isInFlight(slot)) continue;
    const { batch, place } = tracker.originOf(slot);
    if (isIt(batch.ids, place)) slots.add(slot);
  }
  return slots;
}

function inStages(
  isIt: IdTest,
  { context: { tracker, tracer }, pipelines }: SessionHost,
  epochMs: number,
): Places {
  const slots = slotsOf(isIt, tracker);
  if (slots.size === 0) return [];
  const stages = pipelines.presentIds.flatMap((id) => pipelines.runsOf(id))
    .filter(({ branches }) => branches > 0).flatMap(({ stages }) => stages);
  return stages.flatMap((stage) => {
    // The outputs of a split record are one place, unless their states differ.
    const byState = Map.groupBy(stage.find(slots), ({ state }) => state);
    return Array.from(byState.values(), ([first]) => {
      const { slot, state, attempts = 0, failure = stage.trouble } = first!;
      const sinceMs = first!.sinceMs ??
        tracker.originOf(slot).batch.arrival?.atMs;
      return {
        state,
        pipelineId: stage.run.pipeline.id,
        stageId: stage.settings.id,
        ...sinceMs !== undefined && { since: timestampOf(epochMs + sinceMs) },
        attempts,
        reason: failure ? `${failure.code}: ${failure.message}` : "",
        traceId: tracer?.traceIdOf(slot) ?? "",
      };
    });
  });
}

/** A number below the offset counts as settled only if a record had it. */
function inWindows(
  { sourceId, partition, sequenceNumber }: RecordName,
  { sources, pipelines }: SessionHost,
): Places {
  const low = Number(sequenceNumber & 0xffff_ffffn);
  const high = Number(sequenceNumber >> 32n);
  return ["", ...pipelines.presentIds].flatMap((pipelineId): Places => {
    const source = sources.find(progressName(sourceId, pipelineId));
    const window = source && sources.known(source, partition);
    if (window?.refused?.has(sequenceNumber)) {
      return [{ state: RecordState.Refused, pipelineId }];
    }
    if (!window?.seen.has(low, high)) return [];
    const isSettled = window.slotOf(low, high) === settledRecord ||
      sequenceNumber <= (window.offset ?? -1n);
    return isSettled ? [{ state: RecordState.Settled, pipelineId }] : [];
  });
}
