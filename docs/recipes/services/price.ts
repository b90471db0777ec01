import {
  Code,
  ConveyorError,
  type FunctionRecord,
  serveTransform,
} from "@conveyor/client";
import { registered } from "./settings.ts";

/** A transform returns the new record. */
export function addPrice(record: FunctionRecord) {
  const { item, count } = record.json;
  const cents = Number(record.metadata.unit_cents) * count;
  if (!Number.isInteger(cents)) {
    // This error makes a dead letter. After any other error, the record waits.
    throw new ConveyorError(Code.InvalidArgument, `No price for ${item}`);
  }
  return { ...record, json: { ...record.json, cents } };
}

export const serve = () => serveTransform(addPrice, registered("price"));
if (import.meta.main) await serve();
