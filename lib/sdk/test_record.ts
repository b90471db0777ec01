/** Builds records for the unit tests of users. */
import { type RecordInput, withPayload } from "../../clients/records.ts";
import { batchCodec } from "../../proto/shared_codecs.ts";
import { requiredObject } from "../base/options.ts";
import { asStageInput } from "../core/records/plain_views.ts";
import type { FunctionRecord } from "./serve_transform.ts";

/**
 * Builds a record as a transform, a sink or a lookup gets it. The record is encoded and decoded, so a
 * `Date` in `json` becomes a string. By default, it is record 1 of the source "test".
 *
 * @example
 * ```ts
 * import { testRecord } from "@conveyor/grpc/connector";
 *
 * const record = testRecord({ key: "ada", json: { total: 3 } });
 * console.log(record.json.total, record.text); // 3 {"total":3}
 * ```
 */
// deno-lint-ignore no-explicit-any
export function testRecord<Json = any>(
  fields: RecordInput & { readonly json?: NoInfer<Json> } = {},
): FunctionRecord<Json> {
  const record = withPayload(requiredObject("record", fields));
  const id = { sourceId: "test", sequenceNumber: 1n, ...record.id };
  const bytes = batchCodec.encode({ records: [{ ...record, id }] });
  // Small messages share a buffer, which the tested function could transfer.
  return asStageInput(batchCodec.decode(bytes.slice()).records[0]!);
}
