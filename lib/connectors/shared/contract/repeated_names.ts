// Pure: no I/O, no clock, no randomness.
/**
 * Metadata has one text for each name. But a message can repeat a header, and Kafka's headers can lack a value. The
 * source then adds one entry that lists them all, and the sink makes the same headers from that list.
 *
 *   headers   hop: shop, hop: billing, retry: null
 *   metadata  hop: "billing", retry: "", kafka.all_headers: [["hop","shop"],["hop","billing"],["retry",null]]
 */
import { Code, ConveyorError } from "../../../base/errors.ts";

export type Header = readonly [name: string, value: string | null];
type Metadata = Readonly<Record<string, string>>;

/** True if metadata cannot hold these headers without their list. */
export function needsList(headers: readonly Header[]): boolean {
  return headers.some(([, value]) => value === null) ||
    new Set(headers.map(([name]) => name)).size < headers.length;
}

/**
 * The headers for a record. A name gets its listed values only while its entry is what `entryOf` makes of them.
 * So a function that changes or deletes an entry decides about all values of that name.
 */
export function headersOf(
  metadata: Metadata,
  listName: string,
  entryOf: (values: readonly Header[1][]) => string,
): readonly Header[] {
  const { [listName]: text, ...entries } = metadata;
  if (text === undefined) return Object.entries(entries);
  const listed = readList(text, listName);
  const unchanged = new Set<string>();
  for (const [name, headers] of Map.groupBy(listed, ([name]) => name)) {
    const values = headers.map(([, value]) => value);
    if (entries[name] === entryOf(values)) unchanged.add(name);
  }
  return [
    ...listed.filter(([name]) => unchanged.has(name)),
    ...Object.entries(entries).filter(([name]) => !unchanged.has(name)),
  ];
}

function readList(text: string, listName: string): readonly Header[] {
  try {
    const list: unknown = JSON.parse(text);
    if (Array.isArray(list) && list.every(isHeader)) return list;
  } catch {
    // The error below names the rule.
  }
  throw new ConveyorError(
    Code.InvalidArgument,
    `The metadata "${listName}" must be a JSON list of names with their values, such as [["hop","shop"]]`,
  );
}

function isHeader(pair: unknown): pair is Header {
  return Array.isArray(pair) && typeof pair[0] === "string" &&
    (typeof pair[1] === "string" || pair[1] === null);
}
