import { type FunctionRecord, serveLookup } from "@conveyor/client";
import { registered } from "./settings.ts";

const prices = new Map([["tea", 450], ["mug", 1200]]);

/** A lookup adds what it finds to the record's metadata. */
export function find(record: FunctionRecord) {
  const cents = prices.get(record.json.item);
  return cents === undefined ? null : { unit_cents: `${cents}` };
}

export const serve = () => serveLookup(find, registered("catalog"));
if (import.meta.main) await serve();
