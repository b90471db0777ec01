/** Reads the fields of a URL's query, and of a body in the same encoding. */
import { Buffer } from "node:buffer";
import { RefusedRequest } from "../shared/http/refused_request.ts";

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

/** The fields of a form as a JSON object. A repeated name gets an array. Refuses any other body. */
export function formJson(body: Uint8Array, decoder: TextDecoder): Uint8Array {
  let fields: readonly (readonly [string, string])[];
  try {
    fields = fieldsOf(Buffer.from(body).toString("latin1"), decoder);
  } catch {
    throw new RefusedRequest(
      400,
      `The body must be a form in ${decoder.encoding.toUpperCase()}, such as "a=1&b=2"`,
    );
  }
  const members = Map.groupBy(fields, ([name]) => name).entries().map((
    [name, all],
  ) => [name, all.length > 1 ? all.map(([, value]) => value) : all[0]![1]]);
  return Buffer.from(JSON.stringify(Object.fromEntries(members)));
}

/** Each character of `form` is one byte. URLSearchParams would take each escape for UTF-8. */
function fieldsOf(
  form: string,
  decoder: TextDecoder,
): readonly (readonly [string, string])[] {
  // curl gives any body the type of a form, so only the body shows what it is.
  if (!/^[^"<=&]+=/.test(form) || /%(?![\da-f]{2})/i.test(form)) {
    throw new SyntaxError("no form");
  }
  const decode = (part: string): string => decoder.decode(bytesOf(part));
  return form.split("&").filter((field) => field !== "").map((field) => {
    const [name, ...values] = field.split("=");
    return [decode(name!), decode(values.join("="))];
  });
}

function bytesOf(escaped: string): Uint8Array {
  const bytes = escaped.replaceAll("+", " ").replace(
    /%(..)/g,
    (_, hex) => String.fromCharCode(parseInt(hex, 16)),
  );
  return Buffer.from(bytes, "latin1");
}
