/** Checks JSON against a JSON Schema of draft 4, 6, 7, 2019-09 or 2020-12. `format` is not checked. */
import { Ajv } from "ajv";
import { Ajv2019 } from "ajv/dist/2019.js";
import { Ajv2020 } from "ajv/dist/2020.js";
import { RE2JS } from "re2js";
import { messageOf } from "../../../../base/errors.ts";
import { viewOf } from "../../../../core/records/byte_writer.ts";
import { notJson } from "../../../../core/records/field.ts";
import { readJson } from "../../../../core/records/json/json_reader.ts";
import { tooDeep } from "../byte_reader.ts";
import { valueDepthMax } from "../limits.ts";
import { referencesOf, type Schema } from "../message_codec.ts";
import { InvalidJson, InvalidSchema } from "../misfit.ts";
import { inLaterForm } from "./draft_4.ts";

/** Throws InvalidSchema. The result throws a Misfit. */
export function validatorOf(schema: Schema): (json: Uint8Array) => void {
  const validate = compiled(schema);
  return (bytes) => {
    const source = { bytes, view: viewOf(bytes) };
    const value = readJson(source, 0, bytes.length, Number);
    if (value === undefined) throw notJson(bytes, 0, bytes.length);
    requireShallow(value, 0);
    if (validate(value)) return;
    const { instancePath, message, params } = validate.errors!.at(-1)!;
    const { additionalProperty: name } = params;
    const fault = new InvalidJson(
      `${message}${name ? `, found "${name}"` : ""}`,
    );
    fault.path.push(...instancePath.split("/").slice(1));
    throw fault;
  };
}

function compiled(schema: Schema): ReturnType<Ajv["compile"]> {
  try {
    const root = inLaterForm(JSON.parse(schema.text)),
      draft = `${root.$schema}`;
    const Validator = draft.includes("2020-12")
      ? Ajv2020
      : draft.includes("2019-09")
      ? Ajv2019
      : Ajv;
    const ajv = new Validator({
      strict: false,
      logger: false,
      meta: false,
      validateSchema: false,
      validateFormats: false,
      ignoreKeywordsWithRef: /draft-0[467]/.test(draft),
      ownProperties: true,
      // In doubles, 0.07 is no multiple of 0.01.
      multipleOfPrecision: 6,
      code: { regExp: Object.assign(patternOf, { code: "patternOf" }) },
    });
    for (const [name, { text }] of referencesOf(schema)) {
      const id = `${root.$id}`;
      const isRelative = URL.canParse(id) && !URL.canParse(name);
      ajv.addSchema(
        inLaterForm(JSON.parse(text), draft),
        isRelative ? new URL(name, id).href : name,
      );
    }
    // An asynchronous schema would accept all values.
    return ajv.compile(root.$async ? { ...root, $async: false } : root);
  } catch (error) {
    throw new InvalidSchema(messageOf(error));
  }
}

/** RE2 takes linear time for any text. Only a pattern that it lacks gets the runtime's engine. */
function patternOf(
  source: string,
  flags: string,
): { test(text: string): boolean; toString(): string } {
  try {
    const pattern = RE2JS.compile(RE2JS.translateRegExp(source));
    return {
      test: (text) => pattern.matcher(text).find(),
      toString: () => source,
    };
  } catch {
    return new RegExp(source, flags);
  }
}

function requireShallow(value: unknown, depth: number): void {
  if (typeof value !== "object" || value === null) return;
  if (depth >= valueDepthMax) throw tooDeep();
  for (const each of Object.values(value)) requireShallow(each, depth + 1);
}
