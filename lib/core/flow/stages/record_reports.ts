/** Names a single record of a batch in the status, and says what its error alone does not show. */
import { advice, withAdvice } from "../../../base/advice.ts";
import { quote } from "../../../base/errors.ts";
import { shownKeyBytesMax } from "../../limits.ts";
import type { LaneBatch } from "../calls/lane_batch.ts";
import type { Failure } from "../failure.ts";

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

/** For a record that `on_error: block` holds. */
export function blockedAt(batch: LaneBatch, position: number): Failure {
  const failure = batch.failures.get(position)!;
  const name = labelOf(batch, position);
  const text = `${failure.message}. "on_error: block" holds ${name}`;
  return { ...failure, message: withAdvice(text, advice.blocked) };
}

export function labelOf(batch: LaneBatch, position: number): string {
  const ids = batch.idsOf(position), i = batch.indexes[position]!;
  return `record ${ids.sequence(i)} in partition ${ids.partitions[i]} of ${
    quote(ids.sourceIds[i])
  }`;
}
