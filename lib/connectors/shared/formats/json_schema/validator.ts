/** Checks JSON against a JSON Schema of draft 4, 6, 7, 2019-09 or 2020-12. `format` is not checked. */
import { Ajv, type ValidateFunction } from "ajv";
import { Ajv2019 } from "ajv/dist/2019.js";
import { RE2JS } from "re2js";
import { messageOf } from "../../../../base/errors.ts";
import { notJson } from "../../../../core/records/field.ts";
import type { Holder } from "../../../../core/records/json/json_scan.ts";
import { tooDeep } from "../byte_reader.ts";
import { valueDepthMax } from "../limits.ts";
import type { Schema } from "../message_codec.ts";
import { InvalidJson, InvalidSchema } from "../misfit.ts";
import { inAjvForm } from "./ajv_form.ts";
import { exactKeywords } from "./exact_keywords.ts";
import { ExactValues, isObject } from "./exact_values.ts";
import { rulesOf2019 } from "./keywords.ts";
import { documentsOf, linked } from "./linker.ts";
import { metaSchema } from "./meta_schemas.ts";

/** Throws InvalidSchema. The result throws a Misfit. */
export function validatorOf(schema: Schema): (json: Uint8Array) => void {
  const values = new ExactValues();
  const validate = compiled(schema, values);
  return (bytes) => {
    const value = values.read(bytes);
    if (value === undefined) throw notJson(bytes, 0, bytes.length);
    if (isObject(value)) requireShallow(value, 0);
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

function compiled(schema: Schema, values: ExactValues): ValidateFunction {
  try {
    const documents = documentsOf(schema, metaSchema);
    const used = new Set<string>();
    const parts = linked(documents, (part) => `#/parts/${part}`).parts
      .map((part) => inAjvForm(part, used));
    // The newer class is slower, because it tracks which members each rule has seen.
    const Class = rulesOf2019.some((word) => used.has(word)) ? Ajv2019 : Ajv;
    const ajv = new Class({
      strict: false,
      logger: false,
      meta: false,
      validateSchema: false,
      ownProperties: true,
      code: { regExp: Object.assign(patternOf, { code: "patternOf" }) },
    });
    for (const each of exactKeywords(values)) {
      ajv.removeKeyword(`${each.keyword}`).addKeyword(each);
    }
    return ajv.compile({ $ref: "#/parts/0", parts });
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
    return runtimePattern(source, flags);
  }
}

/** The flag `u` forbids needless escapes such as `\_`, which other languages allow. */
function runtimePattern(source: string, flags: string): RegExp {
  try {
    return new RegExp(source, flags);
  } catch {
    const escaped = source.replace(
      /\\([^])/g,
      (escape, sign: string) =>
        /[ -/:-@[-`{-~]/.test(sign)
          ? `\\x${sign.charCodeAt(0).toString(16)}`
          : escape,
    );
    // Without the flag, `\p{L}` and `\Z` would match the letters p and Z.
    const needsFlag = /\\([pPAZzh]|u\{)/.test(escaped);
    return new RegExp(escaped, needsFlag ? flags : "");
  }
}

function requireShallow(value: Holder, depth: number): void {
  if (depth >= valueDepthMax) throw tooDeep();
  if (Array.isArray(value)) {
    for (const each of value) {
      if (isObject(each)) requireShallow(each, depth + 1);
    }
    return;
  }
  // `Object.values` would make an array for each object.
  for (const name in value) {
    const each = value[name];
    if (isObject(each)) requireShallow(each, depth + 1);
  }
}
