/** Publishes each record to JetStream. Its message id lets the stream drop repeats. */
import { JetStreamApiError } from "@nats-io/jetstream";
import { headers } from "@nats-io/transport-node";
import { Code, ConveyorError, messageOf, quote } from "../../base/errors.ts";
import type { Log } from "../../base/log.ts";
import type { BatchView } from "../../core/records/batch_view.ts";
import { fieldText } from "../../core/records/field.ts";
import type { Failure, SinkDriver } from "../shared/contract/contract.ts";
import { unknownFault } from "../shared/sink/unknown_fault.ts";
import { encodingFault, failureAt } from "../shared/sink/write_encoded.ts";
import {
  deniedSubject,
  hasNatsCode,
  joinNats,
  missingRight,
  type Nats,
  noStorage,
  requireJetStream,
  withNats,
} from "./connection.ts";
import {
  filterOf,
  isSubject,
  type NatsSinkOptions,
  subjectRule,
} from "./definition.ts";
import type { Outgoing } from "./publisher.ts";
import { checkPublishRights } from "./rights.ts";
import { headersOfMetadata } from "./header_list.ts";

/** The error codes of JetStream for a message, and for headers, that are too large. */
const tooLarge = [10054, 10097];
/** A stream that is full or busy. */
const isBusy =
  /maximum (bytes|messages) exceeded|too many|temporarily|offline|in process/;

interface Message extends Outgoing {
  /** The index of its record in the batch. */
  readonly i: number;
}

export const driver: SinkDriver<NatsSinkOptions> = {
  check: (options) =>
    withNats(options, async (nats) => {
      const streams = await requireStream(nats, options);
      // Of several streams, the records may need only some.
      if (streams.length === 1) await requireWritable(nats, streams[0]!);
      return await checkPublishRights(nats, [filterOf(options)]);
    }),
  open: (options, { log }) => {
    const connections = joinNats(options);
    return {
      write: async (batch, call) => {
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
          await connections.use((connection) =>
            connection.use(async (nats) => {
              await call.checkLease?.();
              return await publishAll(nats, messages, options, log);
            }), call),
        );
      },
      close: () => connections.close(),
    };
  },
};

/** Returns the names of the sink's streams, at least one. */
async function requireStream(
  nats: Nats,
  options: NatsSinkOptions,
): Promise<readonly string[]> {
  requireJetStream(nats);
  const filter = filterOf(options);
  const streams = await streamsOf(nats, filter);
  if (streams.length > 0) return streams;
  throw new ConveyorError(
    Code.FailedPrecondition,
    `Cannot publish to "${filter}": no stream has this subject; add it to a stream, or change "subject"`,
  );
}

function streamsOf({ manager }: Nats, subject: string): Promise<string[]> {
  return manager.streams.names(subject).next();
}

async function requireWritable(nats: Nats, stream: string): Promise<void> {
  const info = await nats.manager.streams.info(stream).catch((error) => {
    // The sink does not need this right.
    if (!deniedSubject(error)) throw error;
  });
  const reason = info?.config.sealed
    ? 'it is sealed; choose another "subject"'
    : info?.config.no_ack && 'it confirms no message; turn its "no_ack" off';
  if (!reason) return;
  throw new ConveyorError(
    Code.FailedPrecondition,
    `Cannot publish to stream "${stream}": ${reason}`,
  );
}

async function publishAll(
  nats: Nats,
  messages: readonly Message[],
  options: NatsSinkOptions,
  log: Log,
): Promise<Failure[]> {
  const failures: Failure[] = [];
  const outages: unknown[] = [];
  let lastStored = -1;
  const outcomes = await nats.publisher.publish(messages);
  for (const [at, outcome] of outcomes.entries()) {
    const { i } = messages[at]!;
    if (typeof outcome === "number") lastStored = i;
    else if (isRecordFault(outcome)) {
      failures.push(failureAt(i, refusal(messageOf(outcome))));
    } else {
      outages.push(outcome);
      failures.push(failureAt(i));
    }
  }
  if (failures.some(({ from, error }) => !error && from < lastStored)) {
    log.warn(
      "Records out of order: NATS stored records that follow a failed record",
      {
        reason: messageOf(outages[0]),
      },
    );
  }
  if (outages.length < messages.length) return failures;
  // A subject that no stream has looks like an outage, but no retry would help.
  const { subject: first } = messages[0]!;
  if (
    hasManySubjects(options) && await isOutsideStreams(nats, first, options)
  ) {
    const error = refusal(`no stream has the subject ${quote(first)}`);
    return messages.map(({ i, subject }) =>
      failureAt(i, subject === first ? error : undefined)
    );
  }
  throw faultOf(outages[0], options);
}

/** A right or a limit can apply to one subject only. The stage then names the record that waits. */
function faultOf(error: unknown, options: NatsSinkOptions): unknown {
  const denied = hasManySubjects(options) && deniedSubject(error);
  if (denied) {
    return new ConveyorError(unknownFault, missingRight(denied).message);
  }
  if (
    !(error instanceof JetStreamApiError) || hasNatsCode(error, ...noStorage)
  ) {
    return error;
  }
  const words = messageOf(error);
  return new ConveyorError(
    isBusy.test(words) ? Code.Unavailable : unknownFault,
    `The NATS stream does not take the message: ${words}`,
  );
}

/** Throws if the sink has no stream at all, before or after the subject is looked up. Then records wait. */
async function isOutsideStreams(
  nats: Nats,
  subject: string,
  options: NatsSinkOptions,
): Promise<boolean> {
  await requireStream(nats, options);
  if ((await streamsOf(nats, subject)).length > 0) return false;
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
  for (const [name, given] of headersOfMetadata(batch.metadata(i))) {
    const value = given ?? "";
    // Such headers are commands to the server. "Nats-Rollup" would empty the stream.
    sent.append(/^nats-/i.test(name) ? `Original-${name}` : name, value);
    if (value !== value.trim()) {
      throw refusal(
        `NATS would drop the spaces around the metadata ${
          quote(name)
        }. Trim or encode the value in a function`,
      );
    }
  }
  // A stream compares the ids of all its subjects, and two sinks can get the same record.
  const id = `${subject}:${batch.idempotencyKey(i).toBase64()}`;
  sent.append("Nats-Msg-Id", id);
  return { i, subject, payload: batch.payload(i), headers: sent };
}

function isRecordFault(error: unknown): boolean {
  return hasNatsCode(error, ...tooLarge) ||
    error instanceof Error && error.name === "InvalidArgumentError";
}

function hasManySubjects(options: NatsSinkOptions): boolean {
  return Boolean(options.subjectOf ?? options.subject_suffix);
}

function subjectOf(
  batch: BatchView,
  i: number,
  options: NatsSinkOptions,
): string {
  const { subject_suffix: suffix } = options;
  const subject = options.subjectOf?.(batch, i) ?? options.subject;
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
