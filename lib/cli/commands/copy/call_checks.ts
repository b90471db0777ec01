/** Checks the arguments of the function `copy`. The connectors check the values that they get. */
import { notAccepted, quote } from "../../../base/errors.ts";
import { nearest } from "../../../base/nearest.ts";
import { integerOption } from "../../../base/options.ts";
import { copyConnectionsMax } from "../../../../clients/limits.ts";
import { checkOptions } from "../once/run_once.ts";
import type { CopyOptions } from "./copy.ts";

type Rule = readonly [must: string, fits: (value: unknown) => boolean];

const isText = (value: unknown) => typeof value === "string" && value !== "";
const isList = (value: unknown) =>
  Array.isArray(value) && value.length > 0 && value.every(isText);
/** A `Map` or `Headers` would arrive empty. */
const isObject = (value: unknown) =>
  Object.prototype.toString.call(value) === "[object Object]";

const text: Rule = ["a non-empty string", isText];
const names: Rule = [
  "a name or an array of names",
  (it) => isText(it) || isList(it),
];
const flag: Rule = ["true or false", (it) => typeof it === "boolean"];
const object: Rule = ["a plain object", isObject];

const rules = new Map<string, Rule>(Object.entries(
  {
    table: text,
    tables: names,
    query: text,
    into: text,
    key: names,
    replace: flag,
    append: flag,
    flatten: flag,
    format: text,
    encoding: text,
    delimiter: text,
    columns: ["an array of names", Array.isArray],
    recordsAt: text,
    sheet: text,
    types: ["a type or a plain object", (it) => isText(it) || isObject(it)],
    headers: object,
    read: object,
    write: object,
  } satisfies { [name in keyof CopyOptions]: Rule },
));

export function checkCall(from: string, to: string, given: CopyOptions): void {
  check("from", from, text);
  check("to", to, text);
  if (to === "-") {
    throw notAccepted(
      "to",
      'copy() prints nothing. Use runOnce with a "stdout" sink',
    );
  }
  check("options", given, object);
  const { replay, force, waitMs, signal, onProgress, onWarning, ...own } =
    given;
  checkOptions({ replay, force, waitMs, signal, onProgress, onWarning });
  const { connections, skipLines, ...rest } = own;
  integerOption("connections", connections, 1, 1, copyConnectionsMax);
  integerOption("skipLines", skipLines, 0, 0, 2 ** 32 - 1);
  for (const [name, value] of Object.entries(rest)) {
    const rule = rules.get(name);
    if (!rule) {
      const near = nearest(name, [...rules.keys(), "skipLines", "waitMs"]);
      const hint = near ? `; did you mean "${near}"?` : "";
      throw notAccepted(name, `it is not an option of copy${hint}`);
    }
    if (value !== undefined) check(name, value, rule);
  }
}

/** The error leaves out a text, which can have a password. */
function check(name: string, value: unknown, [must, fits]: Rule): void {
  if (fits(value)) return;
  const found = isText(value) ? "a string" : quote(value);
  throw notAccepted(name, `must be ${must}, found ${found}`);
}
