/** A text in JSON can have half a character, which protobuf cannot hold. */
import { systemClock } from "../../base/clock.ts";
import type { Log } from "../../base/log.ts";
import { RareWarnings } from "../../core/net/rare_warnings.ts";

export type NoteBroken = (field: string) => void;

export function brokenTextWarning(log: Log): NoteBroken {
  const warnings = new RareWarnings(systemClock, log);
  return (field) =>
    warnings.warn("Text sent with U+FFFD in place of a broken character", {
      field,
    });
}
