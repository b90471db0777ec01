/**
 * Converts the headers of a message to the metadata of a record, and back. Names that begin with
 * `kafka.` belong to the connector: they are never read from a header or written to one.
 */
import { Buffer, isUtf8 } from "node:buffer";
import type { KafkaRecord } from "@platformatic/kafka";

/** "true" if the message has no value, which deletes its key from a compacted topic. */
export const tombstoneName = "kafka.tombstone";
const ownPrefix = "kafka.";
/** Metadata is text, so a header that is not UTF-8 gets this prefix and is encoded. */
const binaryPrefix = "kafka.base64.";

type Metadata = { [name: string]: string };

export function addHeaders(
  metadata: Metadata,
  headers: KafkaRecord["headers"],
): void {
  for (const [key, value] of headers) {
    const name = key?.toString() ?? "";
    if (name.startsWith(ownPrefix)) continue;
    if (value === null || isUtf8(value)) {
      metadata[name] = value?.toString() ?? "";
    } else metadata[binaryPrefix + name] = value.toString("base64");
  }
}

export function headersOf(metadata: Readonly<Metadata>): Map<Buffer, Buffer> {
  const headers = new Map<Buffer, Buffer>();
  for (const [name, value] of Object.entries(metadata)) {
    if (name.startsWith(binaryPrefix)) {
      headers.set(
        Buffer.from(name.slice(binaryPrefix.length)),
        Buffer.from(value, "base64"),
      );
    } else if (!name.startsWith(ownPrefix)) {
      headers.set(Buffer.from(name), Buffer.from(value));
    }
  }
  return headers;
}
