/** Reads the fields of a URL's query, and of a body in the same encoding. */
import { Buffer } from "node:buffer";

const secretName =
  /token|secret|passw|credential|signature|hmac|(api|access).?key|^(auth|authorization|code|jwt|key|pass|pwd|sig)$/i;

/**
 * The metadata `query` has the kept fields as they were sent. `query.NAME` has the last value of each
 * name. Without `kept`, all fields are kept whose names do not look like secrets.
 */
export function queryMetadata(
  query: string,
  kept: readonly string[] | undefined,
): Record<string, string> {
  const metadata: Record<string, string> = {};
  const parts = query.split("&").filter((part) => {
    const [name, value = ""] = [...new URLSearchParams(part)][0] ?? [];
    if (!name || !(kept?.includes(name) ?? !secretName.test(name))) {
      return false;
    }
    // Sinks send metadata as headers, and would refuse the record for any other field.
    if (/^[!-9;-~]+$/.test(name) && !/[\r\n]/.test(value)) {
      metadata[`query.${name}`] = value;
    }
    return true;
  });
  if (parts.length > 0) metadata["query"] = parts.join("&");
  return metadata;
}

/** The fields of a form as a JSON object. A repeated name gets an array. Undefined unless it is UTF-8. */
export function formJson(body: Uint8Array): Uint8Array | undefined {
  const fields = new Map<string, string[]>();
  try {
    const text = utf8.decode(body);
    // curl gives any body the type of a form, so only the body shows what it is.
    if (!/^[^"<=&]+=/.test(text)) return undefined;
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
