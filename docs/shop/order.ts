import type { FunctionRecord } from "@conveyor/client";
import { z } from "zod";

export const Order = z.object({
  item: z.enum(["tea", "mug"]),
  count: z.int().min(1).max(100),
  // PostgreSQL cannot store a zero byte in a text.
  note: z.string().max(10_000).regex(/^[^\0]*$/).default(""),
});
export const PricedOrder = Order.extend({ cents: z.int() });

const prices = { tea: 450, mug: 1200 };

export function addPrice(record: FunctionRecord<z.infer<typeof Order>>) {
  const { item, count } = record.json;
  return { ...record, json: { ...record.json, cents: prices[item] * count } };
}
