/** Finds a time in a stream by a binary search. A consumer could do that, but a stream can limit its consumers. */
import type { StreamState } from "@nats-io/jetstream";
import type { TimeAnswer, TimeQuestion } from "../shared/source/start_time.ts";
import type { Nats } from "./connection.ts";
import type { NatsSourceOptions } from "./definition.ts";
import { nanosOf, type Position } from "./position.ts";
import { cursorText, identityOf, readable, streamInfo } from "./stream_read.ts";

export async function findTime(
  nats: Nats,
  options: NatsSourceOptions,
  { time }: TimeQuestion,
): Promise<TimeAnswer> {
  const { stream } = options;
  const { created, state } = readable(stream, await streamInfo(nats, stream));
  const before = await lastBefore(nats, stream, state, nanosOf(time));
  const hasHoles =
    state.messages < state.last_seq - Math.max(0, state.first_seq - 1);
  const identity = identityOf(options, nanosOf(created));
  return {
    cursors: [cursorText(identity, before, hasHoles ? state.last_seq : 0)],
  };
}

/** The last message before this time. If there is none, the position before the first message, with the time 0. */
export async function lastBefore(
  nats: Nats,
  stream: string,
  state: StreamState,
  wantedNs: bigint,
): Promise<Position> {
  let before: Position = {
    sequence: Math.max(0, state.first_seq - 1),
    timeNs: 0n,
  };
  for (let last = state.last_seq; before.sequence < last;) {
    const middle = Math.ceil((before.sequence + last) / 2);
    const found = await firstFrom(nats, stream, middle);
    if (found && found.timeNs < wantedNs) before = found;
    else last = middle - 1;
  }
  return before;
}

/** The message with this number, or the next one if it is deleted or has another subject. */
export async function firstFrom(
  { manager }: Nats,
  stream: string,
  seq: number,
  subject = ">",
): Promise<Position | null> {
  const request = { seq, next_by_subj: subject };
  const message = await manager.streams.getMessage(stream, request);
  return message &&
    { sequence: message.seq, timeNs: nanosOf(message.timestamp) };
}
