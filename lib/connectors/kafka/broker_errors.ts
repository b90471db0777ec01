/** Decides what the errors of Kafka mean for a stage. */
import { Code, ConveyorError, messageOf, quote } from "../../base/errors.ts";
import type { TopicOptions } from "./definition.ts";
import { ProtocolError, Silence, WrongSetup } from "./wire/errors.ts";

/** Ids of errors that last until an operator changes credentials, certificates or the topic. */
const permanent = /AUTH|SASL|CERT|SIGNATURE|UNSUPPORTED|INVALID_TOPIC/;

/** A request that a broker without a login would not have reached. */
const largeRequestBytes = 64 * 1024;

/** Converts an error for which no record is to blame. */
export function brokerFault(
  { topic, sasl, tokens }: TopicOptions,
  error: unknown,
): ConveyorError {
  if (error instanceof ConveyorError) return error;
  const isPermanent = causesOf(error).some(isLasting);
  const words = wordsOf(error);
  const cutBytes = error instanceof Silence && error.how === "closed"
    ? error.requestBytes
    : 0;
  // A broker closes the connection without a reason if a request is too large, or if it needs a login.
  const hint = cutBytes > largeRequestBytes
    ? `. If this lasts, the request of ${cutBytes} bytes may be above the broker's "socket.request.max.bytes"`
    : !sasl && !tokens && words === "Connection closed"
    ? '. If this lasts, the broker may need "sasl"'
    : /(TOPIC|GROUP)_AUTHORIZATION_FAILED/.test(words)
    ? ". Give the login the right with kafka-acls.sh"
    : words.includes("CLUSTER_AUTHORIZATION_FAILED")
    ? '. An idempotent producer needs the right "IdempotentWrite" on the cluster, or with IAM "kafka-cluster:WriteDataIdempotently"'
    : "";
  return new ConveyorError(
    isPermanent ? Code.FailedPrecondition : Code.Unavailable,
    `Cannot use Kafka topic ${quote(topic)}: ${words}${hint}`,
    { cause: error },
  );
}

function isLasting(cause: Error): boolean {
  if (cause instanceof ConveyorError) {
    return cause.code === Code.FailedPrecondition;
  }
  const { apiId, code = "" }: Cause = cause;
  return cause instanceof WrongSetup || permanent.test(apiId ?? code);
}

/** The broker's error code behind an error. */
export function protocolErrorOf(error: unknown): ProtocolError | undefined {
  return causesOf(error).find((cause) => cause instanceof ProtocolError);
}

/** How a request without an answer ended. Undefined for other errors. */
export function silenceOf(error: unknown): "closed" | "late" | undefined {
  return error instanceof Silence ? error.how : undefined;
}

/** The messages of an error and its causes, with the broker's own words. */
export function wordsOf(error: unknown): string {
  const messages = causesOf(error).map((cause) =>
    cause instanceof ProtocolError
      ? `${cause.message} (${cause.apiId})`
      : cause.message
  );
  return messages.join(" ") || messageOf(error);
}

type Cause = Error & { readonly code?: string; readonly apiId?: string };

function causesOf(error: unknown): readonly Cause[] {
  if (error instanceof AggregateError) return error.errors.flatMap(causesOf);
  return error instanceof Error ? [error, ...causesOf(error.cause)] : [];
}
