import type { RecordFunction } from "./conveyor.d.ts";

// Return a record, a list of records, or null to drop it. A throw makes a dead letter.
const clean: RecordFunction = (record) => {
  const { email, total } = record.json;
  if (total === 0) return null;
  if (!email) throw new Error("the order has no email");
  return { ...record, json: { ...record.json, email: email.toLowerCase() } };
};

export default clean;
