/** Publishes each record to JetStream. Its message id lets the stream drop repeats. */
import { headers } from "@nats-io/transport-node";
import type { Record } from "../../../../proto/messages/common.ts";
import { Code, ConveyorError, messageOf, quote } from "../../../base/errors.ts";
import type { SinkDriver } from "../../hosted/contract.ts";
import { notTried } from "../../record_order.ts";
import { fieldText } from "../record_field.ts";
import {
  hasCode,
  type Nats,
  natsConnection,
  requireJetStream,
} from "./connection.ts";
import { isSubject, type NatsSinkOptions, subjectRule } from "./spec.ts";

/** The error codes of JetStream for a message, and for headers, that are too large. */
const tooLarge = [10054, 10097];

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
        connection.use(async (nats) => {
          const outcomes = await Promise.allSettled(
            records.map((record) => publish(nats, record, options)),
          );
          const failures = outcomes.filter((each) =>
            each.status === "rejected"
          );
          if (
            failures[0] && failures.length === records.length
          ) throw failures[0].reason;
          return outcomes.map((each) =>
            each.status === "fulfilled" ? each.value : notTried
          );
        }),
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
  const names = await nats.manager.streams.names(filter).next();
  if (names.length > 0) return;
  throw new ConveyorError(
    Code.FailedPrecondition,
    `Cannot publish to "${filter}": no stream has this subject`,
  );
}

/** Resolves with an error if the record is at fault. Rejects if the server is. */
async function publish(
  { client }: Nats,
  record: Record,
  options: NatsSinkOptions,
): Promise<Error | undefined> {
  try {
    const subject = subjectOf(record, options);
    const sent = headers();
    for (const [name, value] of Object.entries(record.metadata)) {
      // Such headers are commands to the server. "Nats-Rollup" would empty the stream.
      if (!/^nats-/i.test(name)) sent.append(name, value);
    }
    // A stream compares the ids of all its subjects, and two sinks can get the same record.
    const msgID = `${subject}:${record.id!.idempotencyKey.toBase64()}`;
    await client.publish(subject, record.payload, { msgID, headers: sent });
  } catch (error) {
    if (error instanceof ConveyorError) return error;
    if (!isRecordFault(error)) throw error;
    return new ConveyorError(
      Code.InvalidArgument,
      `Cannot publish the record: ${messageOf(error)}`,
    );
  }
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
  throw new ConveyorError(
    Code.InvalidArgument,
    `Cannot publish the record: "subject" with "subject_suffix" ${subjectRule}, found ${
      quote(whole)
    }`,
  );
}
