/** Turns a body into UTF-8, by the option `encoding` or by its stated charset. */
import { getBOMEncoding } from "@exodus/bytes/encoding-lite.js";
import { Buffer } from "node:buffer";
import { quote } from "../../base/errors.ts";
import { decoderFor } from "../../base/typed_text.ts";
import { RefusedRequest } from "../shared/http/refused_request.ts";
import { isEncoding } from "../shared/formats/format.ts";

/** XML is left out, because it names its encoding in its own bytes. */
const textTypes = /^text\/(?!xml$)|json$|^application\/x-www-form-urlencoded$/;

export function isTextType(mediaType: string): boolean {
  return textTypes.test(mediaType);
}

/** Refuses the request if `label` is unknown. */
export function bodyDecoder(
  body: Uint8Array,
  label: string | undefined,
): TextDecoder {
  if (label !== undefined && !isEncoding(label)) {
    throw new RefusedRequest(415, `The charset ${quote(label)} is unknown`);
  }
  return decoderFor(body, label);
}

/** A body in UTF-8 is not checked here, because its reader names the faulty line. */
export function asUtf8(
  body: Uint8Array,
  label: string | undefined,
): Uint8Array {
  const name = getBOMEncoding(body) ?? label?.toLowerCase() ?? "utf-8";
  if (name === "utf-8") return body;
  const decoder = bodyDecoder(body, label);
  if (decoder.encoding === "utf-8") return body;
  try {
    return Buffer.from(decoder.decode(body));
  } catch {
    throw new RefusedRequest(400, `The body is not ${decoder.encoding}`);
  }
}
