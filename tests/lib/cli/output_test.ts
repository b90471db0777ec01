import { assertEquals } from "@std/assert";
import { parse } from "yaml";
import { printable } from "../../../lib/cli/output.ts";
import { render } from "../../../lib/cli/render.ts";

const found = {
  forms: [{ id: "a", offset: 2n ** 64n - 1n }, { id: "b", offset: 1n }],
  table: () => [["ID", "TROUBLE"], ["a", "-"], ["long", "two\nlines \x1b[31m"]],
};

Deno.test("render aligns the columns of a table, and removes control characters", () => {
  assertEquals(
    render("table", found),
    "ID    TROUBLE\na     -\nlong  two lines  [31m\n",
  );
});

Deno.test("render aligns columns by the displayed width of wide and combined characters", () => {
  const rows = ["日本", "e\u0301", "👩‍👩‍👧", "abcde"].map((name) => [name, "x"]);
  assertEquals(
    render("table", { forms: [], table: () => rows }),
    "日本   x\ne\u0301      x\n👩‍👩‍👧     x\nabcde  x\n",
  );
});

Deno.test("render accepts a table of any length", () => {
  const rows = Array(200_000).fill(["x"]);
  const text = render("table", { forms: [], table: () => rows });
  assertEquals(text.length, 400_000);
});

Deno.test("render escapes control characters in JSON and YAML without changing the values", () => {
  const form = { "a\x9b": "b\x7f\x85\x1b[31m" };
  for (const output of ["json", "yaml"] as const) {
    const text = render(output, { forms: form, table: () => [] });
    assertEquals(printable(text), text);
    assertEquals(parse(text), form);
  }
});

Deno.test("render writes 64-bit integers in JSON as protobuf does", () => {
  assertEquals(JSON.parse(render("json", found)), [
    { id: "a", offset: "18446744073709551615" },
    { id: "b", offset: "1" },
  ]);
  assertEquals(
    render("json", { ...found, forms: { a: 1 } }),
    '{\n  "a": 1\n}\n',
  );
});

Deno.test("render writes one YAML document for each item", () => {
  assertEquals(
    render("yaml", found),
    "id: a\noffset: 18446744073709551615\n---\nid: b\noffset: 1\n",
  );
  assertEquals(render("yaml", { ...found, forms: [] }), "");
});
