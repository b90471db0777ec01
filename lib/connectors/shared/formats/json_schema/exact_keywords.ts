/**
 * The rules of JSON Schema that depend on all digits of a number, as keywords for Ajv.
 *
 * With `maximum: 9007199254740992`, the double of 5 is smaller, and that decides. But 9007199254740993 has the
 * same double as the limit. Only at such a tie, the rule asks `ExactValues` for the text, and compares digits.
 */
import { _, type Code, type CodeKeywordDefinition, type KeywordCxt } from "ajv";
import { isRawJSON } from "../../../../core/records/field.ts";
import type { Holder } from "../../../../core/records/json/json_scan.ts";
import { compareNumbers, isWhole, multipleTest } from "./decimals.ts";
import { ExactValues, isObject, type Name } from "./exact_values.ts";

/** Stands beside `type` if a number must be an integer. The double of a long fraction can be whole. */
export const integerWord = "conveyor:integer";

type Test<T> = (value: T, holder: Holder | undefined, name: Name) => unknown;

/** `side` is the sign of a value's distance from the limit, if the value lies beyond it. */
const bounds = [
  { keyword: "maximum", sign: "<=", side: 1, isExclusive: false },
  { keyword: "minimum", sign: ">=", side: -1, isExclusive: false },
  { keyword: "exclusiveMaximum", sign: "<", side: 1, isExclusive: true },
  { keyword: "exclusiveMinimum", sign: ">", side: -1, isExclusive: true },
] as const;

/** Each replaces Ajv's keyword of that name. */
export function exactKeywords(
  values: ExactValues,
): readonly CodeKeywordDefinition[] {
  return [
    integerKeyword(values),
    ...bounds.map((bound) => boundKeyword(bound, values)),
    multipleKeyword(values),
    uniqueKeyword(values),
    {
      keyword: "const",
      before: "not",
      error: { message: "must be equal to constant" },
      code: (cxt) => requireOneOf([cxt.schema], cxt, values),
    },
    {
      keyword: "enum",
      schemaType: "array",
      before: "not",
      error: { message: "must be equal to one of the allowed values" },
      code: (cxt) => requireOneOf(cxt.schema, cxt, values),
    },
  ];
}

function integerKeyword(values: ExactValues): CodeKeywordDefinition {
  const test: Test<number> = (_value, holder, name) => {
    const text = values.textAt(holder, name);
    return text === undefined || !/[.e]/i.test(text) || isWhole(text);
  };
  return {
    keyword: integerWord,
    type: "number",
    error: { message: "must be integer" },
    code: (cxt) => cxt.pass(callOf(test, cxt)),
  };
}

function boundKeyword(
  { keyword, sign, side, isExclusive }: typeof bounds[number],
  values: ExactValues,
): CodeKeywordDefinition {
  return {
    keyword,
    type: "number",
    error: { message: (cxt) => `must be ${sign} ${numberTextOf(cxt)}` },
    code(cxt): void {
      const limitText = numberTextOf(cxt);
      const limit = Number(limitText);
      const isLong = isRawJSON(cxt.schema);
      const fitsAtTie: Test<number> = (value, holder, name) => {
        const text = values.textAt(holder, name);
        const order = text === undefined && !isLong
          ? 0
          : compareNumbers(text ?? `${value}`, limitText);
        return order === 0 ? !isExclusive : order !== side;
      };
      const { data } = cxt;
      const inside = side > 0 ? _`${data} < ${limit}` : _`${data} > ${limit}`;
      const atTie = _`${data} === ${limit} && ${callOf(fitsAtTie, cxt)}`;
      cxt.pass(_`${inside} || ${atTie}`);
    },
  };
}

function multipleKeyword(values: ExactValues): CodeKeywordDefinition {
  return {
    keyword: "multipleOf",
    type: "number",
    error: { message: (cxt) => `must be multiple of ${numberTextOf(cxt)}` },
    code(cxt): void {
      if (cxt.schema === 0) return cxt.fail();
      const isMultiple = multipleTest(numberTextOf(cxt));
      const test: Test<number> = (value, holder, name) =>
        isMultiple(value, values.textAt(holder, name));
      cxt.pass(callOf(test, cxt));
    },
  };
}

function uniqueKeyword(values: ExactValues): CodeKeywordDefinition {
  const find: Test<unknown[]> = (items) => values.duplicateIn(items);
  return {
    keyword: "uniqueItems",
    type: "array",
    schemaType: "boolean",
    error: {
      message: ({ params: { pair } }) =>
        _`"must NOT have duplicate items (items ## " + ${pair}.join(" and ") + " are identical)"`,
    },
    code(cxt): void {
      if (!cxt.schema) return;
      const pair = cxt.gen.const("pair", callOf(find, cxt));
      cxt.setParams({ pair });
      cxt.fail(pair);
    },
  };
}

function requireOneOf(
  allowed: readonly unknown[],
  cxt: KeywordCxt,
  values: ExactValues,
): void {
  const ofSchema = new ExactValues();
  const keys = new Set(
    allowed.map((each) => ofSchema.keyOf(each, undefined, "")),
  );
  const plain = new Set(allowed);
  const test: Test<unknown> = (value, holder, name) => {
    const needsKey = typeof value === "number"
      ? values.textAt(holder, name) !== undefined
      : isObject(value);
    return needsKey
      ? keys.has(values.keyOf(value, holder, name))
      : plain.has(value);
  };
  cxt.pass(callOf(test, cxt));
}

/** The code that calls a test with the current value and its place. */
function callOf(test: Test<never>, { gen, data, it }: KeywordCxt): Code {
  const name = gen.scopeValue("keyword", { ref: test });
  return _`${name}(${data}, ${it.parentData}, ${it.parentDataProperty})`;
}

function numberTextOf(
  { keyword, schema }: Pick<KeywordCxt, "keyword" | "schema">,
): string {
  const text = JSON.stringify(schema);
  if (typeof schema === "number" || isRawJSON(schema)) return text;
  throw new Error(`"${keyword}" must be a number, found ${text.slice(0, 80)}`);
}
