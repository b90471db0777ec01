/**
 * What an error of a user's code means for its record. Functions, closures and the kit share these
 * rules. `on_error` decides about all other errors.
 */
import { Code, ConveyorError, isOfProgram, messageOf } from "./errors.ts";
import { blame } from "./blame.ts";

/** True if the record is at fault, so that no retry can help. */
export function blamesRecord(thrown: unknown): boolean {
  const code = codeOf(thrown);
  return code === Code.DataLoss || blame({ code }) === "record";
}

/** Marks an error of our own about one record, such as a payload that is not JSON. A retry would fail again. */
export function permanent<E extends Error>(error: E): E {
  return Object.assign(error, { permanent: true });
}

/** Marks the error from the check of what the user's code has `returned`. A returned error keeps its own meaning. */
export function invalidOutput(error: unknown, returned: unknown): unknown {
  if (error === returned) return error;
  return permanent(new TypeError(messageOf(error), { cause: error }));
}

/** If the error means an outage or a quota, returns the error that makes a router keep its records and wait. */
export function reasonToWait(thrown: unknown): ConveyorError | undefined {
  const code = codeOf(thrown);
  if (code !== Code.Unavailable && code !== Code.ResourceExhausted) return;
  if (thrown instanceof ConveyorError) return thrown;
  return new ConveyorError(code, messageOf(thrown), {
    cause: thrown,
    retryDelayMs: Number(Object(thrown).retryDelayMs) || undefined,
  });
}

function codeOf(thrown: unknown): Code | undefined {
  const { name, code, permanent, statusCode, status = statusCode } = Object(
    thrown,
  );
  if (permanent === true) return Code.InvalidArgument;
  if (isOfProgram(thrown)) return undefined;
  // A bundle can have its own copy of the class.
  if (thrown instanceof ConveyorError || name === "ConveyorError") return code;
  return blame({ status }) === "quota" ? Code.ResourceExhausted : undefined;
}
