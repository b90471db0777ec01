/** Converts a dead letter to the values that `ctl` prints and the dashboard downloads. */
import type { DeadLetter } from "../../proto/messages/dead_letters.ts";
import { schema } from "../../proto/schema.ts";
import { type Form, writeForm } from "./write_form.ts";

const letterType = schema.lookupType("conveyor.router.DeadLetter");

/** The record also has `payload_text` if its payload is text. */
export function letterForm(letter: DeadLetter): Form {
  const form = writeForm(letterType, letter, true) as {
    readonly [name: string]: Form;
  };
  const text = textOf(letter.record?.payload);
  if (text === undefined) return form;
  return { ...form, record: { ...form.record as object, payload_text: text } };
}

function textOf(bytes: Uint8Array | undefined): string | undefined {
  try {
    return bytes && new TextDecoder("utf-8", { fatal: true }).decode(bytes);
  } catch {
    return undefined;
  }
}
