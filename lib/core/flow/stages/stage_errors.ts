/**
 * Notes the errors of a stage, and finds the record that it is stuck on. The record is searched for when an operator
 * asks, so a record that passes costs nothing.
 */
import type { MessageInit } from "../../../../proto/codec.ts";
import type {
  StageErrors,
  StuckRecord,
} from "../../../../proto/messages/tail.ts";
import { RecordState } from "../../../../proto/messages/trace.ts";
import { recordCodec } from "../../../../proto/shared_codecs.ts";
import { tailRecordBytesMax } from "../../limits.ts";
import type { Failure } from "../failure.ts";
import { RecentErrors, shortReason } from "../recent_errors.ts";
import type { Sighting } from "../traces/sighting.ts";
import type { HeldRecord } from "./held_record.ts";
import { everySlot } from "./oldest_record.ts";
import type { StageScope } from "./stage_scope.ts";

/** A stage that has had no answer for this long is shown as stuck on a record of its call. */
export const stuckCallMs = 5_000;

interface SearchedStage extends StageScope {
  readonly trouble: Failure | undefined;
  readonly held: readonly HeldRecord[];
  readonly blockedRecords: readonly HeldRecord[];
  find(slots: ReadonlySet<number>): Iterable<Sighting>;
}

export function noteError(
  { counters, run }: StageScope,
  failure: Failure,
): void {
  counters.recentErrors ??= new RecentErrors();
  counters.recentErrors.note(
    reasonOf(failure),
    run.context.ports.clock.nowMs(),
  );
}

/** `versions` are those of one stage, the newest first. A newer version waits for the older ones. */
export function stageErrorsOf(
  versions: readonly SearchedStage[],
): MessageInit<StageErrors> {
  return {
    errors: versions[0]?.counters.recentErrors?.newestFirst ?? [],
    stuck: versions.map(stuckRecordOf).findLast((stuck) => stuck),
  };
}

/** A held record, or else the one with the most failed attempts. If none has any, as in an outage, the oldest one. */
function stuckRecordOf(
  stage: SearchedStage,
): MessageInit<StuckRecord> | undefined {
  const { trouble, counters, run } = stage;
  const nowMs = run.context.ports.clock.monotonicMs();
  const waitOf = ({ sinceMs = nowMs }: Pick<Sighting, "sinceMs">) =>
    nowMs - sinceMs;
  const held = stage.blockedRecords[0] ??
    (trouble && stage.held.find(({ isSuspect }) => !isSuspect));
  if (held) {
    return {
      ...contentOf(held.read()),
      reason: shortReason(reasonOf(held.failure)),
      attempts: held.attempts,
      waitedMs: waitOf(held),
      recordName: held.name,
    };
  }
  const hangs = (each: Sighting) =>
    each.state === RecordState.Processing &&
    Math.min(waitOf(each), nowMs - counters.answeredMs) >= stuckCallMs;
  const [stuck] = [...stage.find(everySlot)]
    .filter((each) => each.read && (trouble || each.failure || hangs(each)))
    .sort((a, b) =>
      (b.attempts ?? 0) - (a.attempts ?? 0) || waitOf(b) - waitOf(a)
    );
  if (stuck === undefined) return undefined;
  const failure = stuck.failure ?? trouble;
  return {
    ...contentOf(stuck.read!()),
    reason: failure ? shortReason(reasonOf(failure)) : "",
    attempts: stuck.attempts ?? 0,
    waitedMs: waitOf(stuck),
  };
}

function contentOf(bytes: Uint8Array): MessageInit<StuckRecord> {
  const startOf = (whole: Uint8Array) => whole.slice(0, tailRecordBytesMax);
  try {
    const record = recordCodec.decode(bytes);
    const { id, payload } = record;
    const isLarge = bytes.length > tailRecordBytesMax;
    return {
      record: isLarge ? { id, payload: startOf(payload) } : record,
      payloadBytes: payload.length,
    };
  } catch {
    // The stage may be stuck just because the record cannot be decoded.
    return { record: { payload: startOf(bytes) }, payloadBytes: bytes.length };
  }
}

function reasonOf({ code, message }: Failure): string {
  return `${code}: ${message}`;
}
