/** Publishes each record to JetStream. Its message id lets the stream drop repeats. */
import { headers, type MsgHdrs } from "@nats-io/transport-node";
import type { Record } from "../../../../proto/messages/common.ts";
import { Code, ConveyorError, messageOf, quote } from "../../../base/errors.ts";
import type { SinkDriver } from "../../record_contract.ts";
import { notTried } from "../../kit/record_order.ts";
import { fieldText } from "../record_field.ts";
import { writeEncoded } from "../write_encoded.ts";
import {
  hasCode,
  type Nats,
  natsConnection,
  requireJetStream,
} from "./connection.ts";
import { isSubject, type NatsSinkOptions, subjectRule } from "./definition.ts";

/** The error codes of JetStream for a message, and for headers, that are too large. */
const tooLarge = [10054, 10097];

interface Message {
  readonly subject: string;
  readonly payload: Uint8Array;
  readonly msgID: string;
  readonly headers: MsgHdrs;
}

export const driver: SinkDriver<NatsSinkOptions> = {
  check: async (options) => {
    await using connection = natsConnection(options);
    await connection.use((nats) => requireStream(nats, options));
    return [];
  },
  open: (options) => {
    const connection = natsConnection(options);
    return {
      writeBatch: (records) =>
        writeEncoded(
          records,
          (record) => messageFor(record, options),
          (messages) =>
            connection.use((nats) => publishAll(nats, messages, options)),
        ),
      close: () => connection.close(),
    };
  },
};

async function requireStream(
  nats: Nats,
  { subject, subject_suffix: suffix }: NatsSinkOptions,
): Promise<void> {
  requireJetStream(nats);
  const filter = suffix ? `${subject}.>` : subject;
  if (await hasStream(nats, filter)) return;
  throw new ConveyorError(
    Code.FailedPrecondition,
    `Cannot publish to "${filter}": no stream has this subject`,
  );
}

async function hasStream({ manager }: Nats, subject: string): Promise<boolean> {
  return (await manager.streams.names(subject).next()).length > 0;
}

async function publishAll(
  nats: Nats,
  messages: readonly Message[],
  options: NatsSinkOptions,
): Promise<(Error | typeof notTried | undefined)[]> {
  const outcomes = await Promise.allSettled(
    messages.map((message) => publish(nats, message)),
  );
  if (outcomes.some(({ status }) => status === "fulfilled")) {
    return outcomes.map((each) =>
      each.status === "fulfilled" ? each.value : notTried
    );
  }
  // A subject that no stream has looks like an outage, but no retry would help.
  const { subject: first } = messages[0]!;
  if (options.subject_suffix && await isOutsideStreams(nats, first, options)) {
    const error = refusal(`no stream has the subject ${quote(first)}`);
    return messages.map(({ subject }) => subject === first ? error : notTried);
  }
  throw (outcomes[0] as PromiseRejectedResult).reason;
}

/** Throws if the sink has no stream at all, before or after the subject is looked up. Then records wait. */
async function isOutsideStreams(
  nats: Nats,
  subject: string,
  options: NatsSinkOptions,
): Promise<boolean> {
  await requireStream(nats, options);
  if (await hasStream(nats, subject)) return false;
  await requireStream(nats, options);
  return true;
}

/** Resolves with an error if the record is at fault. Rejects if the server is. */
async function publish(
  { client }: Nats,
  { subject, payload, ...rest }: Message,
): Promise<Error | undefined> {
  try {
    await client.publish(subject, payload, rest);
  } catch (error) {
    if (!isRecordFault(error)) throw error;
    return refusal(messageOf(error));
  }
}

function messageFor(record: Record, options: NatsSinkOptions): Message {
  const subject = subjectOf(record, options);
  const sent = headers();
  for (const [name, value] of Object.entries(record.metadata)) {
    // Such headers are commands to the server. "Nats-Rollup" would empty the stream.
    if (!/^nats-/i.test(name)) sent.append(name, value);
  }
  // A stream compares the ids of all its subjects, and two sinks can get the same record.
  const msgID = `${subject}:${record.id!.idempotencyKey.toBase64()}`;
  return { subject, payload: record.payload, msgID, headers: sent };
}

function isRecordFault(error: unknown): boolean {
  return hasCode(error, ...tooLarge) ||
    error instanceof Error && error.name === "InvalidArgumentError";
}

function subjectOf(
  record: Record,
  { subject, subject_suffix: suffix }: NatsSinkOptions,
): string {
  if (!suffix) return subject;
  const whole = `${subject}.${fieldText(suffix(record)) ?? ""}`;
  if (isSubject(whole)) return whole;
  throw refusal(
    `"subject" with "subject_suffix" ${subjectRule}, found ${quote(whole)}`,
  );
}

function refusal(reason: string): ConveyorError {
  return new ConveyorError(
    Code.InvalidArgument,
    `Cannot publish the record: ${reason}`,
  );
}
