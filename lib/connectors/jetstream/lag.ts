/** Measures the messages in a buffer's stream that are not settled. Their age is by the clock of the server. */
import type { StreamInfo } from "@nats-io/jetstream";
import { type Nats, unlessMissing } from "../nats/connection.ts";
import { firstFrom } from "../nats/find_time.ts";
import { nanosOf } from "../nats/position.ts";
import type { Redialer } from "../shared/connection/redialer.ts";
import type { StageName } from "../shared/contract/contract.ts";
import type { Cursors, Fill, Lag, LagMeter } from "../shared/contract/lag.ts";
import { firstUnsettled, ownCursor } from "./cursor.ts";
import type { BufferOptions } from "./definition.ts";
import { countUnsettled } from "./kept.ts";
import { ownStream } from "./stream.ts";
import { subjectOf } from "./subjects.ts";

/** The lag of a buffer. Without `keep`, the reader deletes what is settled, so all messages of its partitions count. */
export function bufferLag(
  connection: Redialer<Nats>,
  options: BufferOptions,
  stage: StageName,
): LagMeter {
  const { stream, keep } = options, { stageId } = stage;
  const subjects_filter = subjectOf(stream, stageId, 0).replace(/0$/, "*");
  return {
    unit: "batches",
    // The records that `keep` holds expire while the read is idle.
    doubtsIdle: keep > 0,
    async measure(cursors) {
      const info = await connection.use(({ manager }) =>
        unlessMissing(manager.streams.info(stream, { subjects_filter }))
      );
      if (!info) return { amount: 0, end: 0 };
      const { subjects = {}, last_seq: end, messages } = info.state;
      const ageMs = ageMsOf(info, begunTimes(info, cursors));
      if (keep > 0) {
        const distance = await connection.use((nats) =>
          countUnsettled(nats, options, stage, cursors)
        );
        // Other routers read the other partitions.
        const unsettled = distance.amount * options.partitions / cursors.size;
        const share = Math.min(1, unsettled / Math.max(1, messages));
        return { ...distance, ageMs, buffer: fillOf(info, share) };
      }
      let amount = 0;
      for (const partition of cursors.keys()) {
        amount += subjects[subjectOf(stream, stageId, partition)] ?? 0;
      }
      return { amount, end, ageMs, buffer: fillOf(info, 1) };
    },
  };
}

/** A reader that has stopped can leave settled messages behind, so only the cursors count. */
export async function pausedLag(
  nats: Nats,
  options: BufferOptions,
  stage: StageName,
  cursors: Cursors,
): Promise<Lag | undefined> {
  const { stream } = options;
  const info = await ownStream(nats, options, stage);
  if (!info) return undefined;
  const { amount } = await countUnsettled(nats, options, stage, cursors);
  const timesNs: bigint[] = [];
  for (const [partition, text] of amount > 0 ? cursors : []) {
    const cursor = ownCursor(info, text);
    const from = cursor ? firstUnsettled(cursor) : 1;
    const subject = subjectOf(stream, stage.stageId, partition);
    const first = await firstFrom(nats, stream, from, subject);
    if (first) timesNs.push(first.timeNs);
  }
  const buffer = fillOf(info, amount / Math.max(1, info.state.messages));
  const ageMs = ageMsOf(info, timesNs);
  return { amount, unit: "batches", ageMs, ...buffer && { buffer } };
}

/** When the messages were stored that the reads have begun, and not settled. */
function begunTimes(info: StreamInfo, cursors: Cursors): bigint[] {
  return [...cursors.values()].flatMap((text) => {
    const cursor = ownCursor(info, text);
    return cursor && cursor.left > 0 ? [cursor.timeNs] : [];
  });
}

/** The age of the earliest time. 0 if there is none. */
function ageMsOf({ ts }: StreamInfo, timesNs: readonly bigint[]): number {
  if (!ts) return 0;
  const nowNs = nanosOf(ts);
  return Math.max(0, ...timesNs.map((ns) => Number((nowNs - ns) / 1_000_000n)));
}

/** `waitingShare` of the messages are not settled. Undefined if the stream has no bound. */
function fillOf(
  { state, config }: StreamInfo,
  waitingShare: number,
): Fill | undefined {
  return config.max_bytes <= 0 ? undefined : {
    bytes: state.bytes,
    waitingBytes: Math.round(state.bytes * waitingShare),
    capacityBytes: config.max_bytes,
    oldestMs: state.messages > 0 ? Date.parse(state.first_ts) : undefined,
  };
}
