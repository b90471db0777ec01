// Pure
/**
 * Finds what the body of a routine uses. The catalog has no dependency for a body that is a text.
 *
 * `return geo.distance(a::earth) <@> b; -- see crosstab()` uses the function "distance" of the schema "geo", the type
 * "earth" and the operator "<@>". A comment uses nothing. A quoted text counts only if the body can execute it.
 */
import { plainName } from "./sql_text.ts";

export interface RoutineUse {
  readonly kind: "function" | "relation" | "type" | "operator";
  /** Undefined if the search path decides. */
  readonly schema: string | undefined;
  readonly name: string;
}

const tokenPattern = new RegExp(
  [
    /--.*|\/\*[^]*?\*\//,
    /[eE]'(?:[^'\\]|\\[^]|'')*'|'(?:[^']|'')*'|(\$\w*\$)[^]*?\1/,
    /"(?:[^"]|"")*"|[\p{L}_][\p{L}\w$]*/u,
    /::|(?:(?!--|\/\*)[-+*/<>=~!@#%^&|?])+|\S/,
  ].map(({ source }) => source).join("|"),
  "gu",
);

/** `create` is the routine's statement, as pg_dump prints it. */
export function routineUses(create: string): RoutineUse[] {
  const body = /\n +AS (\$\w*\$)([^]*)\1/.exec(create)?.[2];
  return body ? usesIn(body) : [];
}

function usesIn(code: string): RoutineUse[] {
  const tokens = (code.match(tokenPattern) ?? [])
    .filter((it) => !/^(--|\/\*)/.test(it));
  const words = tokens.map((it) => it[0] === '"' ? it : it.toLowerCase());
  const runsTexts = words.includes("execute");
  let isMessage = false;
  return words.flatMap((word, at) => {
    if (word === "raise" || word === ";") isMessage = word === "raise";
    const text = textOf(tokens[at]!);
    if (text === undefined) return useAt(words, at) ?? [];
    return runsTexts && !isMessage ? usesIn(text) : [];
  });
}

/** Undefined unless the token is a quoted text. */
function textOf(token: string): string | undefined {
  return /^e?'(.*)'$/is.exec(token)?.[1]?.replaceAll("''", "'") ??
    /^(\$\w*\$)(.*)\1$/s.exec(token)?.[2];
}

function useAt(words: readonly string[], at: number): RoutineUse | undefined {
  const word = words[at]!;
  const hasSchema = at > 1 && words[at - 1] === ".";
  const start = hasSchema ? at - 2 : at;
  const lead = words.slice(Math.max(start - 2, 0), start).join(" ");
  const kind = kindOf(lead, word, words[at + 1]);
  const schema = hasSchema ? plainName(words[start]!) : undefined;
  return kind && { kind, schema, name: plainName(word) };
}

/** `lead` has the two words before the name. */
function kindOf(
  lead: string,
  word: string,
  next: string | undefined,
): RoutineUse["kind"] | undefined {
  if (/^[-+*/<>=~!@#%^&|?]/.test(word)) return "operator";
  if (!/^["\p{L}_]/u.test(word) || next === ".") return undefined;
  if (/::$|^declare /.test(lead)) return "type";
  if (next !== "(") return /\b(from|join)$/.test(lead) ? "relation" : undefined;
  const hasColumnList = /\b(into|table|as|with|recursive)$/.test(lead) ||
    lead === "group by" && word === "cube";
  return hasColumnList ? undefined : "function";
}
