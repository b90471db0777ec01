/**
 * Regular expressions in linear time. Expressions and texts come from users. With backtracking, a
 * single record could block a router.
 */
// re2js has the syntax, limits and linear time of RE2 in plain JavaScript. A match takes 0.2 to 2
// us. It refuses expressions that cannot run in linear time, such as back references and
// look-around.
import { RE2JS } from "re2js";
import { messageOf } from "../../../base/errors.ts";
import { patternCharsMax } from "../../limits.ts";

/** Cached regular expressions from records' data. When there are more, all are removed. */
export const cachedRegexesMax = 256;

/** A compiled expression. */
export interface Regex {
  /** True if the expression matches a part of `text`. */
  test(text: string): boolean;
}

/** The expression, or the reason why it is invalid. */
export type RegexResult =
  | { readonly kind: "compiled"; readonly regex: Regex }
  | { readonly kind: "refused"; readonly reason: string };

/** Compiles an RE2 expression. */
export function compileRegex(source: string): RegexResult {
  if (source.length > patternCharsMax) {
    return {
      kind: "refused",
      reason: `it has more than ${patternCharsMax} characters`,
    };
  }
  try {
    return { kind: "compiled", regex: RE2JS.compile(source) };
  } catch (error) {
    return {
      kind: "refused",
      reason: messageOf(error).replace("error parsing regexp: ", ""),
    };
  }
}

const cache = new Map<string, Regex>();

/** Like `compileRegex`, with a cache for expressions that are computed from records. */
export function cachedRegex(source: string): Regex | undefined {
  const cached = cache.get(source);
  if (cached !== undefined) return cached;
  const result = compileRegex(source);
  if (result.kind === "refused") return undefined;
  if (cache.size >= cachedRegexesMax) cache.clear();
  cache.set(source, result.regex);
  return result.regex;
}
