/** JSON Schema for messages. A message is JSON already. Readers and writers check it against the schema. */
import { brokenJsonRule } from "../../../../core/records/field.ts";
import { scanJson } from "../../../../core/records/json/json_scan.ts";
import type { MessageFormat, Schema } from "../message_codec.ts";
import { InvalidJson } from "../misfit.ts";
import { jsonSchemaColumns } from "./columns.ts";
import { bundleOf, documentsOf } from "./linker.ts";

const files = new URL("./files.ts", import.meta.url);
const validator = new URL("./validator.ts", import.meta.url);

export const format: MessageFormat = {
  async decoder(schema, _options, wanted = schema) {
    const validate = await loadValidator(wanted);
    return ({ bytes, view, at, end }, out) => {
      if (scanJson(view, at, end) === 0) {
        throw new InvalidJson(brokenJsonRule(bytes, at, end));
      }
      validate(bytes.subarray(at, end));
      out.range(view, at, end);
      return "";
    };
  },
  columns: (schema) =>
    jsonSchemaColumns(
      schema.references.size === 0 ? schema.text : textWithReferences(schema),
    ),
  async withFiles(text, read) {
    return (await import(files.href)).withFiles(text, read);
  },
  async encoder(schema) {
    const validate = await loadValidator(schema);
    return (json, out) => {
      validate(json);
      out.raw(json);
    };
  },
};

/** The encoder reports a reference that leads nowhere. One to the schema of a draft describes no cells. */
function textWithReferences(schema: Schema): string {
  try {
    return bundleOf(documentsOf(schema, () => undefined));
  } catch {
    return schema.text;
  }
}

async function loadValidator(
  schema: Schema,
): Promise<(json: Uint8Array) => void> {
  return (await import(validator.href)).validatorOf(schema);
}
