/** Converts between headers and metadata. The values of a repeated header are joined, as in HTTP. */
import { type Header, headersOf } from "../shared/contract/repeated_names.ts";

type Metadata = Record<string, string>;

const listName = "nats.all_headers";

export function metadataOfHeaders(
  headers: Iterable<[string, string[]]>,
): Metadata {
  const all = Array.from(headers);
  const metadata = Object.fromEntries(
    all.map(([name, values]) => [name, joined(values)]),
  );
  if (all.some(([, values]) => values.length > 1)) {
    metadata[listName] = JSON.stringify(
      all.flatMap(([name, values]) => values.map((value) => [name, value])),
    );
  }
  return metadata;
}

export function headersOfMetadata(
  metadata: Readonly<Metadata>,
): readonly Header[] {
  return headersOf(metadata, listName, joined);
}

function joined(values: readonly Header[1][]): string {
  return values.join(", ");
}
