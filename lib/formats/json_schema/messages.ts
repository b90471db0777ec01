/** JSON Schema for messages. A message is JSON already. Only a writer checks it against the schema. */
import { brokenJsonRule } from "../../data/field.ts";
import { scanJson } from "../../data/json_scan.ts";
import type { MessageFormat } from "../message_codec.ts";
import { Misfit } from "../misfit.ts";
import { jsonSchemaColumns } from "./columns.ts";

const validator = new URL("./validator.ts", import.meta.url);

export const format: MessageFormat = {
  decoder: () => ({ bytes, view, at, end }, out) => {
    if (scanJson(view, at, end) === 0) {
      throw new Misfit(brokenJsonRule(bytes, at, end));
    }
    out.range(view, at, end);
    return "";
  },
  columns: ({ text }) => jsonSchemaColumns(text),
  async encoder(schema) {
    const { validatorOf } = await import(validator.href);
    const validate: (json: Uint8Array) => void = validatorOf(schema);
    return (json, out) => {
      validate(json);
      out.raw(json);
    };
  },
};
