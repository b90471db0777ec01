/** Chooses the instance for the next call of a lane, and cuts the call to the records that this instance takes. */
import type { LaneBatch } from "../calls/lane_batch.ts";
import type { ServedKind } from "../ports.ts";
import { quote } from "../../../base/errors.ts";
import { busyPauseMs } from "../../limits.ts";
import type { StageSettings } from "../../pipeline/types.ts";
import type { NextStep, RetryingStage } from "./lane_retries.ts";
import type { CallQueue } from "./call_queue.ts";
import type { Choice, StageService, Wanted } from "./stage_service.ts";
import { withinRate } from "./within_rate.ts";

export interface CallingLane<Kind extends ServedKind> {
  readonly stage: RetryingStage;
  readonly settings: StageSettings;
  readonly service: StageService<Kind>;
  readonly batch: LaneBatch;
  readonly calls: CallQueue;
  readonly wake: () => void;
}

/** With "gone", the required instance takes no calls, so the lane must allow any instance. */
export type NextCall<Kind extends ServedKind> = Choice<Kind> | {
  readonly kind: "gone";
};

/**
 * `only` names a required instance. `holder` names the instance with the lane's pending records. Undefined
 * if the calls were grouped, so that the lane must ask again.
 */
export function nextCall<Kind extends ServedKind>(
  lane: CallingLane<Kind>,
  only: string | undefined,
  holder: string | undefined,
): NextCall<Kind> | undefined {
  const { stage, service, batch, calls } = lane;
  const { positions, grouped } = calls.next;
  const groups = isByKey(lane.settings) && !grouped &&
    groupByKey(lane, positions);
  if (groups) return void calls.group(groups);
  const wanted = wantedFor(lane, positions[0]!);
  let choice = service.choose(wanted, only);
  if (choice.kind !== "call") {
    const isGone = only !== undefined && choice.kind !== "busy" &&
      (choice.kind !== "wait" || service.choose(wanted).kind === "call");
    return isGone ? { kind: "gone" } : choice;
  }
  // Another instance could store the newer records of a key first.
  if (holder && holder !== choice.instance.id && !isByKey(lane.settings)) {
    choice = service.choose(wanted, holder);
    if (choice.kind !== "call") return { kind: "busy", ms: busyPauseMs };
  }
  const { recordsMax = Infinity, accepts } = choice.instance;
  let count = Math.min(positions.length, recordsMax, service.recordsMax);
  if (stage.rate) {
    const nowMs = stage.run.context.ports.clock.monotonicMs();
    count = withinRate(stage, batch, positions.subarray(0, count), nowMs);
    if (count === 0) {
      return { kind: "busy", ms: stage.rate.waitMs(nowMs, stage.unfinished) };
    }
  }
  for (let n = 1; accepts && n < count; n++) {
    if (!accepts(typeAt(batch, positions[n]!))) count = n;
  }
  const { bytesMax } = service;
  for (let n = 0, bytes = 0; bytesMax < Infinity && n < count; n++) {
    bytes += batch.bytesAt(positions[n]!);
    if (bytes > bytesMax) count = n || 1;
  }
  if (count < positions.length) calls.splitAt(count);
  return choice;
}

/** Makes dead letters of the planned records with the type of the next one, which no instance accepts. */
export function unaccepted<Kind extends ServedKind>(
  { settings, service, batch, calls }: CallingLane<Kind>,
): NextStep {
  const type = typeAt(batch, calls.next.positions[0]!);
  const failure = {
    code: "INVALID_ARGUMENT",
    message: `the service states that it does not accept the record type ${
      quote(type)
    }. Lead such records past the stage by a condition, or add the type to the service`,
  };
  const dropped = new Uint32Array(0);
  if (settings.stopsAtFailure) {
    service.markAtFault(failure);
    const pause = {
      ms: settings.retry.maxBackoffMs,
      until: "service is back",
    } as const;
    return { deadLetters: [], dropped, pause };
  }
  const positions = calls.takeOut((at) => typeAt(batch, at) === type);
  for (const position of positions) batch.failures.set(position, failure);
  const deadLetters = positions.toSorted((a, b) => a - b);
  return { deadLetters, dropped, pause: undefined };
}

/** Groups the positions by the instance that consistent hashing chooses. Undefined if a record has no instance now. */
function groupByKey<Kind extends ServedKind>(
  lane: CallingLane<Kind>,
  positions: Uint32Array,
): readonly (readonly number[])[] | undefined {
  const groups = new Map<string | undefined, number[]>();
  for (const position of positions) {
    const choice = lane.service.choose(wantedFor(lane, position));
    if (choice.kind !== "call" && choice.kind !== "unaccepted") return;
    const id = choice.kind === "call" ? choice.instance.id : undefined;
    const group = groups.get(id);
    if (group) group.push(position);
    else groups.set(id, [position]);
  }
  return [...groups.values()];
}

function wantedFor<Kind extends ServedKind>(
  { settings, batch, wake }: CallingLane<Kind>,
  position: number,
): Wanted {
  const keyHash = isByKey(settings) ? batch.orderHash(position) : 0;
  return { keyHash, recordType: typeAt(batch, position), wake };
}

function isByKey({ selector }: StageSettings): boolean {
  return selector.loadBalance === "consistent_hash";
}

function typeAt(batch: LaneBatch, position: number): string {
  return batch.buffer(position).view.recordTypes[batch.indexes[position]!]!;
}
