import { assert, assertEquals } from "@std/assert";
import { seededRandom } from "../../../../fixtures/seeded_random.ts";
import {
  expressionCharsMax,
  expressionDepthMax,
  expressionNodesMax,
  loopValuesMax,
  nestedLoopValuesMax,
} from "../../../../../lib/core/limits.ts";
import {
  compileExpression,
  type Expression,
} from "../../../../../lib/core/topology/expressions/expression.ts";
import { RecordReader } from "../../../../../lib/core/topology/record_reader.ts";
import { viewOf } from "../../../../fixtures/flow/pipelines.ts";

function compiled(source: string): Expression {
  const result = compileExpression(source);
  assert(result.kind === "compiled", JSON.stringify(result));
  return result.expression;
}

function reasonFor(source: string): string {
  const result = compileExpression(source);
  assert(result.kind === "refused", source);
  return result.reason;
}

function testOn(payload: string, source: string) {
  const reader = new RecordReader([]);
  reader.open(viewOf([{ payload: new TextEncoder().encode(payload) }]));
  reader.seek(0);
  const value = compiled(source).test(reader.expressionRecord) ?? "missing";
  return typeof value === "object" ? "fails" : value;
}

Deno.test("compileExpression() says what is wrong, and where", () => {
  assertEquals(
    reasonFor("record.partition == 3"),
    "no such overload: uint == int at character 1 (3u is a uint, 3 an int)",
  );
  assertEquals(
    reasonFor("true && nope"),
    "Unknown variable: nope at character 9",
  );
  assertEquals(reasonFor("record.type"), "it is of type string, not bool");
  assertEquals(
    reasonFor("'a'.matches(1)"),
    "found no matching overload for 'string.matches(int)' at character 1",
  );
});

Deno.test("compileExpression() refuses expressions that are too long, too large or too deep", () => {
  assertEquals(
    reasonFor(`"${"x".repeat(expressionCharsMax)}" == ""`),
    "it has more than 8192 characters",
  );
  compiled("(".repeat(30) + "true" + ")".repeat(30));
  const deep = "[".repeat(expressionDepthMax + 1) +
    "]".repeat(expressionDepthMax + 1);
  assertEquals(
    reasonFor(`${deep} == []`),
    "Exceeded maxDepth (50) at character 51",
  );
  const wide = Array(expressionNodesMax).fill("1").join("+");
  assertEquals(
    reasonFor(`${wide} == 1`),
    "Exceeded maxAstNodes (1000) at character 1",
  );
  assertEquals(
    reasonFor("[1].all(a, [1].all(b, [1].all(c, a + b + c > 0)))"),
    "its loops are nested more than 2 deep",
  );
});

Deno.test("compileExpression() returns an expression that lists the fields it reads", () => {
  const reads = (source: string): string[] => [...compiled(source).reads];
  assertEquals(reads("true"), []);
  assertEquals(reads("record.type == 'a' || record.metadata.x == 'b'"), [
    "type",
    "metadata",
  ]);
  assertEquals(reads("has(record.payload.a.b)"), ["payload"]);
});

/** `X` is the payload. */
function assertEach(payload: string, expected: unknown, texts: string[]): void {
  for (const text of texts) {
    const source = text.replaceAll("X", "record.json");
    assertEquals(testOn(payload, source), expected, `${text} of ${payload}`);
  }
}

Deno.test("Expression.test() has no value if it needs a field that is missing or null", () => {
  const texts = [
    "X.a",
    "!X.a",
    "X.a > 1",
    "-X.a < 1",
    "1 + X.a > 1",
    "'a' < X.a",
    "X.a && true",
    "false || X.a",
    "X.a ? true : false",
    "X.a.b == 1",
    "X.a[0] == 1",
    "X.list[X.a] == 1",
    "X.list[1] == 1",
    "(X.list + [1])[2] == 1",
    "1 in X.a",
    "size(X.a) > 0",
    "int(X.a) > 0",
    "X.a.startsWith('a')",
    "'a'.contains(X.a)",
    "timestamp(X.a) > timestamp(0)",
    "X.a.all(x, x > 0)",
    "X.list.exists(x, X.a)",
    "[X.a][0] > 1",
    "(1 / 0 == 1 || true) && X.a",
  ];
  assertEach('{"list":[1]}', "missing", texts);
  assertEach('{"list":[1],"a":null}', "missing", texts);
  assertEach('{"a":null}', true, ["X.a == null", "X.a != 1", "X.a in [null]"]);
  assertEach("", "missing", ["X.a > 1"]);
});

Deno.test("has() is false if a parent is missing", () => {
  for (const payload of ["", "{}", '{"a":null}', '{"a":{}}']) {
    assertEach(payload, true, ["!has(X.a.b)", "!has(X.a.b.c)"]);
  }
});

Deno.test("a missing field concerns only its element of a loop", () => {
  assertEach('[{"p":null},{"p":9},{}]', true, [
    "X.filter(i, i.p > 5).size() == 1",
    "X.exists_one(i, i.p > 5)",
    "X.map(i, i.p > 5, i.p) == [9]",
    "X.map(i, i.p).size() == 3",
    "9 in X.map(i, i.p)",
    "X.map(i, i.p * 2).exists(p, p > 10)",
    "X.map(i, i.p > 5).exists(b, b)",
    "X.filter(i, i.p != null).map(i, string(i.p)) == ['9']",
    "X.map(i, i.p > 5).filter(b, b).size() == 1",
  ]);
  assertEach('[{"p":9},{}]', "missing", [
    "X.map(i, i.p).all(p, p > 5)",
    "X.map(i, i.p)[1] > 5",
  ]);
  assertEach('[{},{"p":9},{"p":"a"}]', "fails", [
    "'9' in X.map(i, string(i.p))",
    "X.filter(i, i.p > 5).size() > 0",
    "X.exists_one(i, i.p > 5)",
    "X.map(i, i.p * 2).size() > 0",
  ]);
});

Deno.test("a loop variable can have the name google", () => {
  assertEach('[{"p":9}]', true, [
    "X.exists(google, google.p == 9)",
    "X.all(google, X.all(i, i.p == google.p)) && type(duration('1s')) == google.protobuf.Duration",
  ]);
});

Deno.test("Expression.test() fails on a value, also beside a missing field", () => {
  assertEach('{"n":1,"text":"a","list":[{},{"n":"a"}],"nil":null}', "fails", [
    "X.n",
    "!X.n",
    "X.n && true",
    "X.list > 1",
    "!(X.text > 1)",
    "X.n.startsWith('a')",
    "X.n.all(x, true)",
    "X.text.a == 1",
    "X.list.n == 1",
    "X[0] == 1",
    "X.list[-1] == 1",
    "[1][X.n] == 1",
    "{'b': 1}[X.text] == 1",
    "timestamp(0).nanos == 0",
    "X.no || X.text > 1",
    "X.text > 1 || X.no",
    "X.nil && X.text > 1",
    "X.text > 1 && X.nil",
    "X.text > 1 || [X.no][0]",
    "X.nil != null || X.list > 1",
    "X.list.exists(x, x.n > 1)",
    "X.list.all(x, x.n)",
  ]);
});

Deno.test("Expression.test() has a value if the failure does not decide", () => {
  assertEach('{"text":"a","list":["a",2]}', true, [
    "true || X.text > 1",
    "X.text > 1 || true",
    "!(X.text > 1 && false)",
    "X.text == 1 || true",
    "X.list.exists(x, x > 1)",
    "!has(X.text.a)",
  ]);
});

Deno.test("Expression.test() fails on a payload that is not JSON, unless it tests for that", () => {
  assertEach('{"a": 1', "fails", [
    "X.a == 1",
    "X == 1",
    "has(X.a)",
    "'a' in X",
  ]);
  assertEach('{"a": 1', false, ["has(X)", "has(X) && X.a == 1"]);
});

Deno.test("Expression.test() fails if a loop would handle too many values", () => {
  const numbers = (count: number): string =>
    JSON.stringify(Array(count).fill(1));
  const once = "record.payload.all(x, x == 1)";
  assertEquals(testOn(numbers(loopValuesMax - 1), once), true);
  assertEquals(testOn(numbers(loopValuesMax), once), "fails");
  const twice = "record.payload.all(x, record.payload.exists(y, x == y))";
  assertEquals(testOn(numbers(nestedLoopValuesMax - 1), twice), true);
  assertEquals(testOn(numbers(nestedLoopValuesMax), twice), "fails");
  // Without a loop, the number of values does not matter.
  assertEquals(testOn(numbers(loopValuesMax), "record.payload[7] == 1"), true);
});

Deno.test("Expression.test() matches regular expressions in linear time", () => {
  // Backtracking would take 2^50 steps.
  const payload = JSON.stringify("a".repeat(50) + "b");
  assertEquals(testOn(payload, "record.payload.matches('^(a+)+$')"), false);
  assertEquals(
    testOn(payload, "record.payload.matches('^(a' + '+)+$')"),
    false,
  );
});

Deno.test("compileExpression() returns a result for any text, and its expressions never throw", () => {
  const words =
    ("record . record.type record.payload record.metadata record.sequence x 'a' 1 2u " +
      "1.5 null true ( ) [ ] { } , : ? + - * / % ! == != < >= && || in has matches exists map size " +
      "timestamp duration 'b\\' \" b'' 0x . .5 e \u0000 😀").split(" ");
  const reader = new RecordReader([]);
  reader.open(viewOf([{
    payload: new TextEncoder().encode('{"x": [1, {"x": null}], "a": "a"}'),
  }]));
  reader.seek(0);
  const seed = 2_718;
  const random = seededRandom(seed);
  let compiledCount = 0;
  for (let round = 0; round < 5_000; round++) {
    const source = Array.from(
      { length: 1 + Math.floor(random() * 7) },
      () => words[Math.floor(random() * words.length)],
    ).join(random() < 0.5 ? "" : " ");
    const result = compileExpression(source);
    if (result.kind === "refused") {
      assert(result.reason !== "", `seed ${seed}, round ${round}: ${source}`);
      continue;
    }
    compiledCount++;
    result.expression.test(reader.expressionRecord);
  }
  assert(compiledCount > 15, `${compiledCount} of 5000 compiled`);
});

Deno.test({
  name: "compileExpression() and its expressions need no permissions",
  permissions: "none",
  fn() {
    assertEquals(testOn('{"a": "x"}', "record.payload.a.matches('^x')"), true);
  },
});
