/**
 * Sets up the expression language: CEL over the variable `record`, with CEL's standard functions,
 * a few of its strings extension, and `hash`. Functions that are not listed here do not exist, even if the
 * library has them. This limits the cost of an expression.
 */
// The library is @marcbachmann/cel-js. It checks types when a pipeline is compiled, so a misspelt
// field is an error of the pipeline and does not fail on every record. An evaluation takes 0.2 to
// 0.9 us, compared to 1 to 4 us in @bufbuild/cel and 4 to 10 us in cel-js. It has no dependencies
// and generates no code at run time. The corrections below bring it close to the CEL specification.
import { Environment, type UnsignedInt } from "@marcbachmann/cel-js/evaluator";
import {
  expressionDepthMax,
  expressionNodesMax,
  patternCharsMax,
} from "../../limits.ts";
import { hashName, registerHash } from "./expression_hash.ts";
import { replacedPrefix } from "./expression_library.ts";
import { registerJsonNumbers } from "./expression_numbers.ts";
import {
  ExpressionExcess,
  ExpressionRecord,
  recordFields,
} from "./expression_record.ts";
import { textFunctionNames, textFunctions } from "./expression_texts.ts";
import { registerTimes, timeFunctionNames } from "./expression_times.ts";
import { cachedRegex } from "./regex.ts";

/** Elements of a list or map in an expression. More are refused. */
const expressionElementsMax = 500;

/** The functions and methods that an expression can call. */
export const functionNames: ReadonlySet<string> = new Set([
  ..."has all exists exists_one map filter size dyn type".split(" "),
  ..."int uint double string bytes bool timestamp duration".split(" "),
  ..."startsWith endsWith contains matches".split(" "),
  ..."lowerAscii upperAscii trim indexOf lastIndexOf substring".split(" "),
  ..."getFullYear getMonth getDate getDayOfMonth getDayOfWeek".split(" "),
  ..."getDayOfYear getHours getMinutes getSeconds getMilliseconds".split(" "),
  hashName,
]);

/** Functions that evaluate an expression for each element of a list or map. */
export const loopNames: ReadonlySet<string> = new Set(
  "all exists exists_one map filter".split(" "),
);

/**
 * Functions that are replaced. The library's `matches` uses JavaScript's regular expressions, which
 * can take exponential time.
 */
export const replacedNames: ReadonlySet<string> = new Set([
  "matches",
  ...textFunctionNames,
  ...timeFunctionNames,
]);

const int64Max = 2 ** 63;

/** A node in the tree of an expression. */
export type ExpressionNode = ReturnType<Environment["parse"]>["ast"];

/** The library with the settings of this file. */
export const environment: Environment = newEnvironment();

function newEnvironment(): Environment {
  const sync = { async: false };
  const environment = new Environment({
    homogeneousAggregateLiterals: false,
    limits: {
      maxAstNodes: expressionNodesMax,
      maxDepth: expressionDepthMax,
      maxListElements: expressionElementsMax,
      maxMapEntries: expressionElementsMax,
    },
  });
  registerTimes(environment);
  environment
    .registerType("Record", { ctor: ExpressionRecord, fields: recordFields })
    .registerVariable("record", "Record")
    .registerFunction(
      `string.${replacedPrefix}matches(string): bool`,
      matchesRegex,
      sync,
    )
    .registerFunction(
      `${replacedPrefix}matches(string, string): bool`,
      matchesRegex,
      sync,
    )
    .registerFunction("int(uint): int", uintToInt, sync)
    .registerOperator("bytes < bytes", (a, b) => bytesOrder(a, b) < 0)
    .registerOperator("bytes <= bytes", (a, b) => bytesOrder(a, b) <= 0)
    .registerOperator("bytes > bytes", (a, b) => bytesOrder(a, b) > 0)
    .registerOperator("bytes >= bytes", (a, b) => bytesOrder(a, b) >= 0);
  for (const [signature, call] of Object.entries(textFunctions)) {
    environment.registerFunction(
      `string.${replacedPrefix}${signature}`,
      call,
      sync,
    );
  }
  registerJsonNumbers(environment);
  registerHash(environment);
  return environment;
}

function matchesRegex(text: string, pattern: string): boolean {
  if (pattern.length > patternCharsMax) {
    throw new ExpressionExcess(
      `a pattern has more than ${patternCharsMax} characters`,
    );
  }
  const regex = cachedRegex(pattern);
  if (regex === undefined) throw new Error("not an RE2 expression");
  return regex.test(text);
}

function uintToInt(value: UnsignedInt): bigint {
  if (value.value >= int64Max) throw new Error("int overflow");
  return value.value;
}

/** Negative if `a` comes before `b`. */
function bytesOrder(a: Uint8Array, b: Uint8Array): number {
  for (let i = 0; i < a.length && i < b.length; i++) {
    if (a[i] !== b[i]) return a[i]! - b[i]!;
  }
  return a.length - b.length;
}
