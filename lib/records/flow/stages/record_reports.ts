/** Names a single record of a batch in the status or the log, and says what its error alone does not show. */
import { advice, withAdvice } from "../../../base/advice.ts";
import { log } from "../../../base/log.ts";
import { shownKeyBytesMax } from "../../limits.ts";
import type { LaneBatch } from "../calls/lane_batch.ts";
import type { Failure } from "../failure.ts";
import type { StageScope } from "./stage_scope.ts";

/** For a record that gets no answer again and again. */
export function waitingAt(
  batch: LaneBatch,
  position: number,
  { message, ...failure }: Failure,
): Failure {
  return {
    ...failure,
    message: `${message}. The stage waits at ${nameOf(batch, position)}. ` +
      "If only this record fails, raise retry.attempt_timeout, or route it elsewhere with a condition",
  };
}

/** For a failed record of a stage that makes no dead letters. */
export function stoppedAt(batch: LaneBatch, position: number): Failure {
  const { view } = batch.buffer(position);
  const i = batch.indexes[position]!;
  const { code, message } = batch.failures.get(position)!;
  const key = new TextDecoder().decode(
    view.key(i).subarray(0, shownKeyBytesMax),
  );
  return {
    code,
    message: `The stage stops at the record ${view.recordTypes[i]} ${key}`
      .trimEnd() + `, because a mirror needs every record: ${message}`,
  };
}

/** For a record that becomes a dead letter because its successor has passed. */
export function noteOvertaken({ failures }: LaneBatch, position: number): void {
  const failure = failures.get(position)!;
  failures.set(position, {
    ...failure,
    message:
      `${failure.message}. The next record passed, so this one was not sent again, as it could overwrite that one. ` +
      "If an outage ended just then, this record is sound",
  });
}

/** For a record that `on_error: block` holds. */
export function blockedAt(batch: LaneBatch, position: number): Failure {
  const failure = batch.failures.get(position)!;
  const name = nameOf(batch, position);
  const text = `${failure.message}. "on_error: block" holds ${name}`;
  return { ...failure, message: withAdvice(text, advice.blocked) };
}

export function warnOfLate(
  { run: { context, pipeline }, settings }: StageScope,
  batch: LaneBatch,
  position: number,
): void {
  (context.ports.warn ?? log.warn)(
    "Record was written after a later one, as an outage ended between them",
    {
      pipeline: pipeline.id,
      stage: settings.id,
      record: nameOf(batch, position),
    },
  );
}

function nameOf(batch: LaneBatch, position: number): string {
  const ids = batch.idsOf(position), i = batch.indexes[position]!;
  return `record ${ids.sequence(i)} in partition ${ids.partitions[i]} of ${
    ids.sourceIds[i]
  }`;
}
