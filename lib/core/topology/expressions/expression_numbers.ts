/**
 * Arithmetic with JSON numbers. JSON has one type of number, so they are doubles, even in
 * operations with an int or uint of the expression. Integers that a double cannot represent are
 * bigints, so that comparisons are exact. In arithmetic they are converted to doubles.
 */
import type { Environment, UnsignedInt } from "@marcbachmann/cel-js/evaluator";

const int64Max = 2n ** 63n - 1n;
const exactMax = BigInt(Number.MAX_SAFE_INTEGER);

type Operator = "+" | "-" | "*" | "/" | "%";

const onDoubles: Readonly<Record<Operator, (a: number, b: number) => number>> =
  {
    "+": (a, b) => a + b,
    "-": (a, b) => a - b,
    "*": (a, b) => a * b,
    "/": (a, b) => a / b,
    "%": (a, b) => a % nonZero(b),
  };

const onInts: Readonly<Record<Operator, (a: bigint, b: bigint) => bigint>> = {
  "+": (a, b) => a + b,
  "-": (a, b) => a - b,
  "*": (a, b) => a * b,
  "/": (a, b) => a / nonZero(b),
  "%": (a, b) => a % nonZero(b),
};

/** Registers the operators for JSON numbers that the library lacks. */
export function registerJsonNumbers(environment: Environment): void {
  // The library compares a uint only with the uints in a list.
  environment.registerOperator("dyn<uint> in list<double>", isUintIn);
  environment.registerOperator("dyn<uint> in list<int>", isUintIn);
  environment.registerOperator(
    "dyn<double> in list<uint>",
    (value: number, list: Iterable<UnsignedInt>) =>
      Array.from(list).some((each) => isUintIn(each, [value])),
  );
  for (const operator of Object.keys(onDoubles) as Operator[]) {
    const calculate = (a: number | bigint, b: number | bigint): number =>
      onDoubles[operator](Number(a), Number(b));
    const pairs = ["double int", "int double", "double uint", "uint double"];
    if (operator === "%") pairs.push("double double");
    for (const pair of pairs) {
      const [left, right] = pair.split(" ");
      environment.registerOperator(
        `dyn<${left}> ${operator} ${right}: double`,
        (a: number | bigint | UnsignedInt, b: number | bigint | UnsignedInt) =>
          calculate(plain(a), plain(b)),
      );
    }
    environment.registerOperator(
      `dyn<int> ${operator} int: dyn`,
      (a: bigint, b: bigint) => {
        if (isExact(a) && isExact(b)) return int64(onInts[operator](a, b));
        // A remainder is small, so it is computed exactly. With doubles it would not be exact.
        return operator === "%" ? Number(a % nonZero(b)) : calculate(a, b);
      },
    );
  }
}

function isUintIn(value: UnsignedInt, list: Iterable<unknown>): boolean {
  // deno-lint-ignore eqeqeq -- a number equals a bigint of the same value
  return Array.from(list).some((each) => each == value.value);
}

function plain(value: number | bigint | UnsignedInt): number | bigint {
  return typeof value === "object" ? value.value : value;
}

/**
 * True if a double certainly represents the integer. JSON numbers are bigints only if it does not.
 */
function isExact(value: bigint): boolean {
  return value <= exactMax && value >= -exactMax;
}

function int64(value: bigint): bigint {
  if (value > int64Max || value < -int64Max - 1n) {
    throw new Error("int overflow");
  }
  return value;
}

function nonZero<Value extends number | bigint>(divisor: Value): Value {
  if (Number(divisor) === 0) throw new Error("division by zero");
  return divisor;
}
