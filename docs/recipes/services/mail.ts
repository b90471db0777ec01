import { type FunctionRecord, serveSink } from "@conveyor/client";
import { registered } from "./settings.ts";

export function receiptOf({ json }: FunctionRecord) {
  return `Receipt: ${json.count} x ${json.item}, ${json.cents} cents`;
}

/** A sink returns when it has written the record. After a crash, it can get a record again. */
function send(record: FunctionRecord) {
  console.log(receiptOf(record));
}

export const serve = () => serveSink(send, registered("mail"));
if (import.meta.main) await serve();
