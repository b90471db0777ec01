/** The error of a call that its caller has canceled. */
import { Code, ConveyorError, messageOf } from "../../base/errors.ts";

/** Returns the reason of the signal itself, if that is a ConveyorError. */
export function canceled(path: string, signal: AbortSignal): ConveyorError {
  const { reason } = signal;
  if (reason instanceof ConveyorError) return reason;
  const text = `canceled: ${messageOf(reason)}`;
  return new ConveyorError(Code.Canceled, `Cannot call "${path}": ${text}`, {
    cause: reason,
    problem: { text },
  });
}
