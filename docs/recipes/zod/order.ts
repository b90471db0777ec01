import { z } from "npm:zod@4.7.4";
import type { RecordFunction } from "./conveyor.d.ts";

const Order = z.object({ id: z.int(), email: z.email() });

const check: RecordFunction = (record) => {
  const { data, error } = Order.safeParse(record.json);
  if (error) throw new Error(z.prettifyError(error).replace(/\s+/g, " "));
  return { ...record, json: data };
};

export default check;
