/** Reads the fields of a URL's query, and of a body in the same encoding. */
import { Buffer } from "node:buffer";

/** The metadata `query` has the query as it was sent. `query.NAME` has the last value of each name. */
export function queryMetadata(query: string): Record<string, string> {
  const metadata: Record<string, string> = { query };
  for (const [name, value] of new URLSearchParams(query)) {
    metadata[`query.${name}`] = value;
  }
  return metadata;
}

/**
 * The fields of a form as a JSON object. A repeated name gets an array. Undefined if the body is no
 * form in UTF-8: curl gives any body the type of a form.
 */
export function formJson(body: Uint8Array): Uint8Array | undefined {
  if (body[0] === 0x7b || body[0] === 0x5b) return undefined;
  const fields = new Map<string, string[]>();
  try {
    const text = utf8.decode(body);
    if (!/^[^"<=&]+=/.test(text) || /\s/.test(text)) return undefined;
    // URLSearchParams would replace bytes that are not UTF-8. This throws for them.
    decodeURIComponent(text);
    for (const [name, value] of new URLSearchParams(text)) {
      if (!fields.get(name)?.push(value)) fields.set(name, [value]);
    }
  } catch {
    return undefined;
  }
  return Buffer.from(JSON.stringify(Object.fromEntries(
    fields.entries().map((
      [name, all],
    ) => [name, all.length > 1 ? all : all[0]]),
  )));
}

const utf8 = new TextDecoder("utf-8", { fatal: true });
