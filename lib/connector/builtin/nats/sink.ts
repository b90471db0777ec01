/** Publishes each record to JetStream. Its message id lets the stream drop repeats. */
import { headers, type MsgHdrs } from "@nats-io/transport-node";
import { Code, ConveyorError, messageOf, quote } from "../../../base/errors.ts";
import type { BatchView } from "../../../data/batch_view.ts";
import { fieldText } from "../../../data/field.ts";
import type { Failure, SinkDriver } from "../../contract.ts";
import { encodingFault, failureAt } from "../../parts/write_encoded.ts";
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
  /** The index of its record in the batch. */
  readonly i: number;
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
      write: async (batch) => {
        const messages: Message[] = [];
        const refusals: Failure[] = [];
        for (let i = 0; i < batch.count; i++) {
          try {
            messages.push(messageFor(batch, i, options));
          } catch (error) {
            refusals.push(failureAt(i, encodingFault(error)));
          }
        }
        if (messages.length === 0) return refusals;
        return refusals.concat(
          await connection.use((nats) => publishAll(nats, messages, options)),
        );
      },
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
): Promise<Failure[]> {
  const failures: Failure[] = [];
  const outages: unknown[] = [];
  await Promise.all(
    messages.map(async ({ i, subject, payload, msgID, headers }) => {
      try {
        await nats.client.publish(subject, payload, { msgID, headers });
      } catch (error) {
        const refused = isRecordFault(error)
          ? refusal(messageOf(error))
          : undefined;
        if (!refused) outages.push(error);
        failures.push(failureAt(i, refused));
      }
    }),
  );
  if (outages.length < messages.length) return failures;
  // A subject that no stream has looks like an outage, but no retry would help.
  const { subject: first } = messages[0]!;
  if (options.subject_suffix && await isOutsideStreams(nats, first, options)) {
    const error = refusal(`no stream has the subject ${quote(first)}`);
    return messages.map(({ i, subject }) =>
      failureAt(i, subject === first ? error : undefined)
    );
  }
  throw outages[0];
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

function messageFor(
  batch: BatchView,
  i: number,
  options: NatsSinkOptions,
): Message {
  const subject = subjectOf(batch, i, options);
  const sent = headers();
  for (const [name, value] of Object.entries(batch.metadata(i))) {
    // Such headers are commands to the server. "Nats-Rollup" would empty the stream.
    if (!/^nats-/i.test(name)) sent.append(name, value);
  }
  // A stream compares the ids of all its subjects, and two sinks can get the same record.
  const msgID = `${subject}:${batch.idempotencyKey(i).toBase64()}`;
  return { i, subject, payload: batch.payload(i), msgID, headers: sent };
}

function isRecordFault(error: unknown): boolean {
  return hasCode(error, ...tooLarge) ||
    error instanceof Error && error.name === "InvalidArgumentError";
}

function subjectOf(
  batch: BatchView,
  i: number,
  { subject, subject_suffix: suffix }: NatsSinkOptions,
): string {
  if (!suffix) return subject;
  const whole = `${subject}.${fieldText(suffix(batch, i)) ?? ""}`;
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
