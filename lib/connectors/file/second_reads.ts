/** Reports that a source must read a file from its start again, which gives its lines new idempotency keys. */
import { Code, ConveyorError, quote } from "../../base/errors.ts";
import type { Log, LogFields } from "../../base/log.ts";
import type { FileSettings } from "./definition.ts";

/** Throws FailedPrecondition if totals could count these lines twice. */
export function reportSecondRead(
  { mustKeepKeys }: FileSettings,
  log: Log,
  text: string,
  fields: LogFields & { readonly file: string },
): void {
  if (!mustKeepKeys) return log.warn(text, fields);
  throw new ConveyorError(
    Code.FailedPrecondition,
    `The file ${
      quote(fields.file)
    } has changed, and totals without "id" could count its events twice. ` +
      'If all its events are new, set "id: idempotency_key" in "aggregate". Otherwise set the events\' own "id", and rebuild the totals',
  );
}
