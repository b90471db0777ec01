/** Converts a dead letter to the values that `ctl` prints, and that files and sink connectors get. */
import { crc32c } from "../../lib/base/crc32c.ts";
import type { DeadLetter } from "../../proto/messages/dead_letters.ts";
import { schema } from "../../proto/schema.ts";
import { decodeUtf8 } from "../../proto/utf8.ts";
import { type Form, writeForm } from "./write_form.ts";

const letterType = schema.lookupType("conveyor.router.DeadLetter");

/** Each record also has `payload_text` if its payload is text. */
export function letterForm(letter: DeadLetter): Form {
  const form = writeForm(letterType, letter, true) as { [name: string]: Form };
  const records = { record: letter.record, source_record: letter.sourceRecord };
  for (const [name, record] of Object.entries(records)) {
    const text = textOf(record?.payload);
    if (text === undefined) continue;
    form[name] = { ...form[name] as object, payload_text: text };
  }
  return form;
}

/**
 * The form that `once --replay` reads. A text payload is only in `payload_text`, where people can correct
 * it. `made_by` has the checksum of the payload, and then `digests`.
 */
export function filedForm(
  letter: DeadLetter,
  digests: readonly number[] = [],
): { readonly [name: string]: unknown } {
  const { payload = new Uint8Array(0) } = letter.record ?? {};
  // The JSON columns of a database refuse a zero byte.
  const text = !payload.includes(0) && decodeUtf8(payload, 0, payload.length);
  const form = writeForm(letterType, { ...letter, nodeId: 0n }) as object;
  const { record } = form as { record?: { [name: string]: unknown } };
  if (record && text) {
    delete record.payload;
    record.payload_text = text;
  }
  const madeBy = [crc32c(payload), ...digests].map((each) => each.toString(16));
  return { ...form, made_by: madeBy.join("-") };
}

/** One line of JSON, with each bigint as text. */
export function formText(form: unknown): string {
  return JSON.stringify(
    form,
    (_, value) => typeof value === "bigint" ? `${value}` : value,
  );
}

function textOf(bytes: Uint8Array | undefined): string | undefined {
  try {
    return bytes && new TextDecoder("utf-8", { fatal: true }).decode(bytes);
  } catch {
    return undefined;
  }
}
