/** Applies a check to each element of a tuple. JSON gives a tuple as an array, or a named tuple as an object. */
import { quote } from "../../base/errors.ts";
import { fieldJson } from "../../core/records/field.ts";
import {
  JsonFlag,
  JsonParts,
  scanJson,
} from "../../core/records/json/json_scan.ts";
import type { ValueCheck } from "./value_checks.ts";

interface Element {
  readonly name: string | undefined;
  readonly type: string;
}

/** `inner` is the text in `Tuple(…)`. With `isClosed`, a field without an element breaks a rule, as the server would drop it. */
export function tupleCheck(
  inner: string,
  checkOf: (type: string) => ValueCheck | undefined,
  isClosed: boolean,
): ValueCheck {
  const elements = elementsOf(inner), parts = new JsonParts();
  const checks = elements.map(({ type }) => checkOf(type));
  const places = new Map(elements.map(({ name }, n) => [name, n]));
  return (json, start, end) => {
    const isObject = scanJson(json.view, start, end, parts) & JsonFlag.Object;
    for (let at = 0; at < parts.count; at++) {
      const name = isObject
        ? `${
          fieldJson(json, parts.nameStarts[at]! - 1, parts.nameEnds[at]! + 1)
        }`
        : undefined;
      const place = name === undefined ? at : places.get(name);
      if (place === undefined) {
        const isNull = json.bytes[parts.valueStarts[at]!] === "n".charCodeAt(0);
        if (!isClosed || isNull) continue;
        return `must have no field ${
          quote(name)
        }, unless the sink has unknown_fields: ignore`;
      }
      const check = checks[place];
      const rule = check?.(json, parts.valueStarts[at]!, parts.valueEnds[at]!);
      if (rule !== undefined) return rule;
    }
    return undefined;
  };
}

/** Reads "a Int8, `b c` Decimal(9, 2)", or the same without names. */
function elementsOf(inner: string): readonly Element[] {
  const texts = [""];
  let depth = 0;
  for (const [token] of inner.matchAll(/(['`])(?:\\.|.)*?\1|./gs)) {
    if (token === "(") depth++;
    if (token === ")") depth--;
    if (token === "," && depth === 0) texts.push("");
    else texts[texts.length - 1] += token;
  }
  return texts.map((text) => {
    const [, plain, quoted, type] = /^(?:(\w+) |`((?:\\.|[^`])*)` )?(.*)$/s
      .exec(text.trim())!;
    return { name: plain ?? quoted?.replace(/\\(.)/g, "$1"), type: type! };
  });
}
