/** Rewrites a linked schema of any draft to the forms that Ajv takes for the drafts 7 and 2019-09. */
import { isRawJSON } from "../../../../core/records/field.ts";
import { isMembers } from "../typed_values.ts";
import { integerWord } from "./exact_keywords.ts";
import { withSubschemas } from "./keywords.ts";

type Rules = Record<string, unknown>;

const countWords = /^m(in|ax)(Length|Items|Properties|Contains)$/;

/** Adds each keyword of the result to `used`. */
export function inAjvForm(schema: unknown, used: Set<string>): unknown {
  if (!isMembers(schema)) return schema;
  const rules = withSubschemas(schema, (each) => inAjvForm(each, used));
  // An asynchronous schema would accept all values.
  delete rules.$async;
  delete rules.format;
  rewriteTypes(rules);
  rewriteTuple(rules);
  rewriteBound(rules, "minimum", "exclusiveMinimum");
  rewriteBound(rules, "maximum", "exclusiveMaximum");
  for (const [word, value] of Object.entries(rules)) {
    used.add(word);
    if (countWords.test(word) && isRawJSON(value)) {
      rules[word] = Number(JSON.stringify(value));
    }
  }
  return rules;
}

/** OpenAPI's `nullable` adds null to a `type`, and means nothing without one. */
function rewriteTypes(rules: Rules): void {
  const types = [rules.type ?? []].flat();
  if (rules.nullable === true && types.length > 0) {
    rules.type = [...new Set([...types, "null"])];
  }
  delete rules.nullable;
  if (types.includes("integer") && !types.includes("number")) {
    rules[integerWord] = true;
  }
}

/** Draft 2020-12 has `prefixItems` and `items` for what was `items` and `additionalItems`. */
function rewriteTuple(rules: Rules): void {
  if (!Array.isArray(rules.prefixItems) || Array.isArray(rules.items)) return;
  rules.additionalItems = rules.items;
  rules.items = rules.prefixItems;
}

/** In draft 4, `exclusiveMinimum: true` changes the meaning of `minimum`. */
function rewriteBound(rules: Rules, bound: string, exclusive: string): void {
  if (typeof rules[exclusive] !== "boolean") return;
  rules[exclusive] = rules[exclusive] ? rules[bound] : undefined;
}
