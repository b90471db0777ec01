/** An update of a key makes one record, which has the new key. Its metadata tells sinks that the old key is gone. */
import { sharedFields } from "../../../core/records/batch_builder.ts";
import { ByteWriter } from "../../../core/records/byte_writer.ts";
import {
  newKeyEntry,
  oldKeyEntry,
} from "../../../core/records/removal_marks.ts";

const decoder = new TextDecoder();

/** The serialized metadata. `writeKey` writes the key of a row as JSON. */
export function keyUpdateFields<Row>(
  before: Row,
  after: Row,
  writeKey: (out: ByteWriter, row: Row) => void,
): Uint8Array {
  const keyOf = (row: Row): string => {
    const out = new ByteWriter();
    writeKey(out, row);
    return decoder.decode(out.written);
  };
  return sharedFields({
    metadata: { [oldKeyEntry]: keyOf(before), [newKeyEntry]: keyOf(after) },
  });
}
