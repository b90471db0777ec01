/** The lag of a `nats` source: the messages of its subject that the stream has after the cursor. */
import { AckPolicy, DeliverPolicy } from "@nats-io/jetstream";
import { nanos } from "@nats-io/transport-node";
import type { LagMeter } from "../../lag.ts";
import { type Nats, natsConnection } from "./connection.ts";
import type { NatsSourceOptions } from "./definition.ts";
import { natsCounterIdleMs } from "./limits.ts";
import { parseCursor, readable, streamInfo } from "./stream_read.ts";

export function streamLag(
  options: NatsSourceOptions,
): LagMeter {
  const { stream, subject } = options;
  return {
    unit: "messages",
    async measure(cursors) {
      // A count in a large stream can time out, which would also end a read on the same connection.
      await using connection = natsConnection(options);
      return await connection.use(async (nats) => {
        const info = readable(stream, await streamInfo(nats, stream));
        const { first_seq: first, last_seq: end, num_deleted } = info.state;
        const cursor = parseCursor(cursors.get(0));
        const isOwn = cursor?.stream === stream && cursor.subject === subject &&
          cursor.sequence <= end;
        const next = Math.max(first, isOwn ? cursor.sequence + 1 : 1);
        const most = Math.min(info.state.messages, end + 1 - next);
        // With a limit on consumers, a count could take the place of the read.
        const isEnough = most === 0 || subject === ">" && !num_deleted ||
          info.config.max_consumers > 0;
        const amount = isEnough ? most : await countFrom(nats, options, next);
        return { amount, end };
      });
    },
  };
}

/** Only a consumer counts the messages of a subject from a position on. */
async function countFrom(
  { manager: { consumers } }: Nats,
  { stream, subject }: NatsSourceOptions,
  sequence: number,
): Promise<number> {
  const { name, num_pending: count } = await consumers.add(stream, {
    name: `conveyor-${crypto.randomUUID()}`,
    ...subject !== ">" && { filter_subject: subject },
    deliver_policy: DeliverPolicy.StartSequence,
    opt_start_seq: sequence,
    ack_policy: AckPolicy.None,
    inactive_threshold: nanos(natsCounterIdleMs),
    mem_storage: true,
    num_replicas: 1,
  });
  // The login may lack this right. The server then removes the idle consumer.
  await consumers.delete(stream, name).catch(() => {});
  return count;
}
