/** Reads a JetStream stream. The router keeps the position, so the server needs no acks. */
import type { StreamInfo } from "@nats-io/jetstream";
import { Code, ConveyorError } from "../../base/errors.ts";
import type { SourceDriver } from "../shared/contract/contract.ts";
import type { LagMeter } from "../shared/contract/lag.ts";
import { natsConnection, withNats } from "./connection.ts";
import {
  filterOf,
  type NatsSinkOptions,
  type NatsSourceOptions,
} from "./definition.ts";
import { findTime } from "./find_time.ts";
import { countFrom } from "./ordered_consumer.ts";
import { requireReadRights } from "./rights.ts";
import {
  parseCursor,
  readable,
  streamInfo,
  StreamRead,
} from "./stream_read.ts";
import { includes, overlaps } from "./subjects.ts";

export const driver: SourceDriver<NatsSourceOptions> = {
  check: (options, _stage, _tables, sinks = []) =>
    withNats(options, async (nats) => {
      const { stream, subject } = options;
      const info = readable(stream, await streamInfo(nats, stream));
      await requireReadRights(nats, stream, subject);
      for (const sink of sinks) {
        requireNoLoop(info, options, sink as NatsSinkOptions);
      }
      return [subjectWarning(info, subject), consumerWarning(info)]
        .filter((warning) => warning !== undefined);
    }),
  findTime: (options, _stage, question) =>
    withNats(options, (nats) => findTime(nats, options, question)),
  open: (options, stage) => {
    const connection = natsConnection(options);
    return {
      read: (start) => new StreamRead(connection, options).events(start, stage),
      lag: streamLag(options),
      close: () => connection.close(),
    };
  },
};

function requireNoLoop(
  { config: { subjects = [], subject_transform } }: StreamInfo,
  { servers, stream, subject, username, token, credentials }: NatsSourceOptions,
  sink: NatsSinkOptions,
): void {
  const written = filterOf(sink);
  // Another login can have another account, with subjects of its own.
  const isSamePlace = sink.servers.some((each) => servers.includes(each)) &&
    sink.username === username && !token && !credentials;
  const isRead = includes(subject, written) && !subject_transform &&
    subjects.some((each) => overlaps(each, written));
  if (!isSamePlace || !isRead) return;
  throw new ConveyorError(
    Code.FailedPrecondition,
    `The sink writes "${written}" into its own source, stream "${stream}", so each record would come back without end: give the source a "subject" without it`,
  );
}

/** This is no refusal, because the stream can hold messages of subjects that it had earlier. */
function subjectWarning(
  { config }: StreamInfo,
  filter: string,
): string | undefined {
  const { name, subjects = [], mirror, sources, subject_transform } = config;
  if (mirror || sources?.length || subject_transform) return;
  if (subjects.some((each) => overlaps(each, filter))) return;
  return `Stream "${name}" has no subject "${filter}", so no new message will arrive: set "subject" to a part of "${
    subjects.join('", "')
  }"`;
}

function consumerWarning({ config, state }: StreamInfo): string | undefined {
  const { name, max_consumers: limit } = config;
  return limit > 0 && state.consumer_count >= limit
    ? `Stream "${name}" has reached its "max_consumers" of ${limit}, and the source needs one: raise the limit`
    : undefined;
}

/** The lag of a `nats` source: the messages of its subject that the stream has after the cursor. */
function streamLag(options: NatsSourceOptions): LagMeter {
  const { stream, subject } = options;
  return {
    unit: "messages",
    async measure(cursors) {
      // A count in a large stream can time out, which would also end a read on the same connection.
      return await withNats(options, async (nats) => {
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
        const unread = { stream, subject, firstSequence: next };
        const amount = isEnough ? most : await countFrom(nats, unread);
        return { amount, end };
      });
    },
  };
}
