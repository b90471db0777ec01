/**
 * Makes the answer of GetSourceOffset. Many partitions are read and serialized in pages, with other work in
 * between. Serialized messages that follow each other are read as one message with all their entries.
 */
import { type MessageInit, serialized } from "../../../../proto/codec.ts";
import type { GetOffsetResponse } from "../../../../proto/messages/checkpoint.ts";
import { checkpointService } from "../../../../proto/services.ts";
import { WireWriter } from "../../../../proto/wire_writer.ts";
import { abortable } from "../../../base/abortable.ts";
import { nextTurn } from "../../../base/pause.ts";
import { timestampOf } from "../../../base/wire_time.ts";
import {
  type PositionPage,
  positionPage,
  sequenceAfter,
} from "../../../core/cluster/state/position_page.ts";
import type { State } from "../../../core/cluster/state/state.ts";
import { cursorsInWords } from "../../hosting/stages/replicated_cursors.ts";

/** Offsets that are put into an answer before other work gets its turn. */
export const offsetsPerTurn = 1_000;

const codec = checkpointService.methods.getSourceOffset.response;

export interface OffsetQuestion {
  readonly state: Pick<
    State,
    "offsets" | "partitionHolds" | "checkpoints" | "pipelines" | "position"
  >;
  /** The name under which the progress of the source is stored. */
  readonly name: string;
  /** Only an answer for the whole source can have cursors. */
  readonly includeCursors?: boolean;
  /** Called for each offset of the answer, in the turn in which it is read. */
  readonly resumesAt: (partition: number, next: bigint) => void;
}

export function answerForPartition(
  question: OffsetQuestion,
  partition: number,
): GetOffsetResponse {
  const { state, name } = question;
  const offset = state.offsets.get(name, partition);
  const held = state.partitionHolds.get(name, partition);
  return answerOf(question, {
    offsets: offset ? [offset] : [],
    holds: held ? [{ ...held, partition }] : [],
  });
}

export async function answerForSource(
  question: OffsetQuestion,
  signal: AbortSignal,
): Promise<MessageInit<GetOffsetResponse>> {
  const { state, name } = question;
  const parts: Uint8Array[] = [];
  for (let first: number | undefined = 0; first !== undefined;) {
    if (first > 0) await abortable(nextTurn(), signal);
    const page = positionPage(state, name, { first, count: offsetsPerTurn });
    parts.push(codec.encode(answerOf(question, page)));
    first = page.next;
  }
  if (question.includeCursors) {
    const cursors = Object.fromEntries(cursorsInWords(state, name));
    parts.push(codec.encode({ cursors }));
  }
  const whole = new WireWriter(
    parts.reduce((bytes, { length }) => bytes + length, 0),
  );
  for (const part of parts) {
    whole.raw(part);
    if (parts.length > 1) await nextTurn();
  }
  return serialized<GetOffsetResponse>(whole.finish());
}

function answerOf(
  { resumesAt }: OffsetQuestion,
  page: Omit<PositionPage, "next">,
): GetOffsetResponse {
  const answer: GetOffsetResponse = {
    offsets: {},
    timestamps: {},
    holds: {},
    epochs: {},
    cursors: {},
  };
  for (const { partition, offset, committedAtMs } of page.offsets) {
    const next = answer.offsets[partition] = sequenceAfter(offset);
    answer.timestamps[partition] = timestampOf(committedAtMs);
    resumesAt(partition, next);
  }
  for (const { partition, hold, epoch } of page.holds) {
    if (hold) answer.holds[partition] = hold;
    if (epoch > 0) answer.epochs[partition] = BigInt(epoch);
  }
  return answer;
}
