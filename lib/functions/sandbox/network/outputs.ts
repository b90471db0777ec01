/** Serializes what a function has returned for a record, or the records of a page. */
import { invalidOutput } from "../../../base/thrown_errors.ts";
import type { ByteWriter } from "../../../core/records/byte_writer.ts";
import { functionResultBytesMax } from "../limits.ts";
import { outputsOf } from "../../../core/records/output_rules.ts";
import type { ViewedRecord } from "../../../core/records/payload_views.ts";
import type { RecordCodec } from "../record_codec.ts";

/** `out` is empty. Returns the number of records, and throws if one is invalid. */
export function writeOutputs(
  out: ByteWriter,
  codec: RecordCodec,
  returned: unknown,
  origin: ViewedRecord,
): number {
  try {
    const outputs = outputsOf(returned);
    for (const output of outputs) {
      codec.write(out, output, origin);
      if (out.length <= functionResultBytesMax) continue;
      throw new RangeError(
        `a function must return at most ${functionResultBytesMax} bytes at a time`,
      );
    }
    return outputs.length;
  } catch (error) {
    throw invalidOutput(error, returned);
  }
}
