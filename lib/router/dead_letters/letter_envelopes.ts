/**
 * Turns dead letters into records for a sink connector. The failed record may be no JSON, or a deletion,
 * and most sinks write only the payload. So the payload is the whole dead letter, as a line for
 * `once --replay`.
 */
import { filedForm, formText } from "../../../clients/forms/letter_form.ts";
import type { Record } from "../../../proto/messages/common.ts";
import type { Clock } from "../../base/clock.ts";
import { timestampOf } from "../../base/wire_time.ts";
import { hostedName } from "../../core/cluster/state/pipeline_outline.ts";
import { headOf } from "../../core/dead_letters/letter.ts";
import { LetterIds } from "../../core/dead_letters/letter_id.ts";
import { wholeLetter } from "../../core/dead_letters/letter_message.ts";
import {
  type Envelope,
  reasonMetadata,
} from "../../core/dead_letters/sink_letters.ts";
import type { FailedRecord } from "../../core/flow/ports.ts";
import { letterStageId } from "../../core/topology/letter_stage.ts";
import { storedPlan } from "../../pipelines/plan/stored_plan.ts";
import type { HasPipelines } from "../handlers/shown_calls.ts";

export function letterEnvelopes(
  nodeId: number,
  clock: Clock,
  state: HasPipelines,
): Envelope {
  const ids = new LetterIds(nodeId, undefined), encoder = new TextEncoder();
  /** A write that is repeated has the same idempotency keys. */
  const made: WeakMap<FailedRecord, Record> = new WeakMap();
  let sequenceNumber = 0n;
  const make = (letter: FailedRecord): Record => {
    const id = letter.keptAs ?? ids.next(clock.nowMs());
    const head = headOf(letter, id, 0);
    const { sourceRecord: _, ...masked } = letter;
    const shown = includesSource(state, letter.pipelineId) ? letter : masked;
    const whole = wholeLetter({ ...shown, ...head, nodeId });
    return {
      id: {
        sourceId: hostedName(letter.pipelineId, letterStageId),
        partition: 0,
        sequenceNumber: ++sequenceNumber,
        idempotencyKey: encoder.encode(id),
      },
      recordType: letterStageId,
      key: encoder.encode(id),
      payload: encoder.encode(formText(filedForm(whole))),
      metadata: reasonMetadata(head),
      eventTime: timestampOf(letter.lastFailureMs),
    };
  };
  return (letter) => {
    if (!made.has(letter)) made.set(letter, make(letter));
    return made.get(letter)!;
  };
}

/** The source's record is from before any mask, so a connector gets it only if its pipeline asks for that. */
function includesSource({ pipelines }: HasPipelines, id: string): boolean {
  const pipeline = pipelines.get(id);
  const policy = pipeline && storedPlan(pipeline).config.deadLetter;
  return policy?.includeSourceRecord === true;
}
