/** The command that says where one record is. */
import {
  Code,
  ConveyorError,
  invalidArgument,
  quote,
} from "../../../base/errors.ts";
import {
  type RecordPlace,
  RecordState,
} from "../../../../proto/messages/trace.ts";
import { writeTimestamp } from "../../../../proto/time_text.ts";
import type { Call } from "../../command.ts";
import { rowsOf } from "../../output.ts";
import { partitionOf } from "../sources/offsets.ts";

const columns = [
  ["STATE", "state"],
  ["PIPELINE", "pipeline_id"],
  ["STAGE", "stage_id"],
  ["AT", "process"],
  ["SINCE", "since"],
  ["ATTEMPTS", "attempts"],
  ["DEAD LETTER", "dead_letter_id"],
  ["TRACE", "trace_id"],
  ["REASON", "reason"],
] as const;

/** Shows each place of a record. Fails if there is none, or if a router or sidecar did not answer. */
export async function trace(
  { session, words, flags, show, fail }: Call,
): Promise<void> {
  const sourceId = words[0]!;
  const sequenceNumber = sequenceOf(words[1]!);
  const partition = partitionOf(flags) ?? 0;
  await using admin = await session.admin();
  const { places, unanswered } = await admin.traceRecord({
    sourceId,
    partition,
    sequenceNumber,
  }, session.patient);
  const forms = places.map(formOf);
  const used = columns.filter(([, key]) => forms.some((form) => key in form));
  if (forms.length > 0) show({ forms, table: () => rowsOf(used, forms) });
  const silent = Object.entries(unanswered);
  for (const [process, reason] of silent) {
    fail(
      new ConveyorError(
        Code.Unavailable,
        `Cannot ask ${process}, which may have the record or its dead letter: ${reason}`,
      ),
    );
  }
  if (forms.length > 0 || silent.length > 0) return;
  throw new ConveyorError(
    Code.NotFound,
    `Cannot find record ${sequenceNumber} in partition ${partition} of source ${
      quote(sourceId)
    }: ` +
      "no router or sidecar knows this sequence number. Either no record had it, or the record has settled and is forgotten, as after a restart. " +
      '"conveyor offsets" shows the partitions of a source, and "conveyor letters list --search TEXT" finds a dead letter by its content',
  );
}

/** The fields that have a value. */
function formOf(place: RecordPlace): Record<string, string | number> {
  const state = RecordState[place.state] ?? `${place.state}`;
  const fields = {
    state: state.replace(/\B[A-Z]/g, "_$&").toLowerCase(),
    pipeline_id: place.pipelineId,
    stage_id: place.stageId,
    process: place.process,
    since: place.since ? writeTimestamp(place.since) : "",
    attempts: place.attempts,
    dead_letter_id: place.deadLetterId,
    trace_id: place.traceId,
    reason: place.reason,
  };
  return Object.fromEntries(
    Object.entries(fields).filter(([, value]) => value),
  );
}

function sequenceOf(text: string): bigint {
  if (/^\d{1,20}$/.test(text) && BigInt(text) < 2n ** 64n) return BigInt(text);
  throw invalidArgument(
    "NUMBER",
    "must be a sequence number, from 0 to 2^64 - 1",
    text,
  );
}
