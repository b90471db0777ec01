/** Separates the unsettled messages of a stream from the kept messages, and finds a message by its time. */
import type { StageName } from "../shared/contract/contract.ts";
import { reachWarning } from "../shared/buffer/reach.ts";
import type { Cursors } from "../shared/contract/lag.ts";
import type { TimeAnswer, TimeQuestion } from "../shared/source/start_time.ts";
import type { Nats } from "../nats/connection.ts";
import { lastBefore } from "../nats/find_time.ts";
import { countFrom } from "../nats/ordered_consumer.ts";
import { nanosOf } from "../nats/position.ts";
import {
  cursorText,
  firstUnsettled,
  ownCursor,
  placeOf,
  startCursor,
} from "./cursor.ts";
import type { BufferOptions } from "./definition.ts";
import { ownStream } from "./stream.ts";
import { subjectOf } from "./subjects.ts";

/** The messages of these partitions after their cursors. */
export async function countUnsettled(
  nats: Nats,
  options: BufferOptions,
  stage: StageName,
  cursors: Cursors,
): Promise<{ readonly amount: number; readonly end: number }> {
  const { stream } = options, info = await ownStream(nats, options, stage);
  if (!info) return { amount: 0, end: 0 };
  const end = info.state.last_seq;
  let amount = 0;
  for (const [partition, text] of cursors) {
    const cursor = ownCursor(info, text);
    const firstSequence = cursor ? firstUnsettled(cursor) : 1;
    if (firstSequence > end) continue;
    const subject = subjectOf(stream, stage.stageId, partition);
    amount += await countFrom(nats, { stream, subject, firstSequence });
  }
  return { amount, end };
}

/** All partitions get the same cursor, because they share the numbers of the stream. */
export async function findTime(
  nats: Nats,
  options: BufferOptions,
  stage: StageName,
  { time }: TimeQuestion,
): Promise<TimeAnswer> {
  const info = await ownStream(nats, options, stage);
  if (!info) return { cursors: [] };
  const { state, created } = info;
  const before = await lastBefore(nats, options.stream, state, nanosOf(time));
  const start = startCursor(nanosOf(created));
  const cursor = before.timeNs === 0n ? start : { ...start, ...before };
  const hasLost = cursor === start && state.first_seq > 1;
  const oldestMs = state.messages > 0 ? Date.parse(state.first_ts) : Infinity;
  return {
    cursors: Array(options.partitions).fill(
      cursorText(cursor, placeOf(options)),
    ),
    warning: hasLost ? reachWarning(oldestMs) : undefined,
  };
}
