import { assertEquals, assertMatch, assertThrows } from "@std/assert";
import { readPipelines } from "../../../../../lib/pipelines/files/pipeline_file.ts";
import { firstPlan } from "../../../../../lib/pipelines/plan/edits/renames.ts";
import { by, linesOf } from "../../../../fixtures/flow/edits.ts";
import { logged, planFrom, postgres } from "../../../../fixtures/flow/plans.ts";

/** The lines about keys. The last stage is a sink. */
function edit(...versions: Record<string, string>[]): string {
  const [before, plan] = versions.map((stages) =>
    firstPlan(planFrom("sums" in stages ? stages : { ...stages, out: logged }))
  );
  return linesOf({ before, plan }).split("\n").filter((line) =>
    /keys/.test(line)
  ).join("\n");
}

const dedupe = (key = "json.id") => `dedupe: { key: ${key}, within: 1h }`;
const read = (types: string, path = "a.csv") =>
  by("file", `path: /in/${path}${types && `, types: ${types}`}`);
const retyped = (from: string, to: string, stages: object, path?: string) =>
  edit({ in: read(from, path), ...stages }, { in: read(to, path), ...stages });

Deno.test("an edit of types is refused if it changes the keys of dedupe, and its steps work", () => {
  const d = { d: dedupe() };
  for (const from of ["text", "{ name: text }"]) {
    assertMatch(
      retyped(from, "auto", d),
      /^REFUSED stages\[0\].connector.file.types .*"d".*types: \{ id: text \}.*a new id/,
    );
    assertEquals(retyped(from, '{ id: text, "*": auto }', d), "");
  }
  const nulls = '"*": { type: auto, nulls: [NA] }';
  assertMatch(
    retyped("text", `{ id: text, ${nulls} }`, d),
    /id: \{ nulls: \[\], type: text \}/,
  );
  assertEquals(
    retyped("text", `{ id: { nulls: [], type: text }, ${nulls} }`, d),
    "",
  );
  assertMatch(
    edit({ in: read("text"), ...d }, { in: read("auto"), e: dedupe() }),
    /^The keys that "d" remembers are left behind/,
  );
  assertEquals(retyped("text", "auto", { d: dedupe("metadata.file") }), "");
  assertMatch(
    retyped("text", '{ n: integer, "*": text }', { d: dedupe("json") }),
    /keep types: text/,
  );
  assertMatch(retyped("", "text", d, "a.jsonl"), /set no rule for "\*"/);
  assertEquals(retyped("", "{ n: text }", d, "a.jsonl"), "");
  assertMatch(retyped("", "{ id: text }", d, "a.*"), /^REFUSED/);
});

Deno.test("behind a function, a key can come from any column", () => {
  const stages = { f: "function: 'export default (r) => r'", d: dedupe() };
  assertMatch(
    retyped("text", '{ id: text, "*": auto }', stages),
    /^REFUSED .*keep types: text/,
  );
  assertMatch(
    retyped("text", '{ n: integer, "*": text }', stages),
    /^The edit changes the type of "n"/,
  );
});

Deno.test("the order of the parts of a key stays", () => {
  const keyed = (key: string) => ({ in: read("text"), d: dedupe(key) });
  assertMatch(
    edit(keyed("[json.a, json.b]"), keyed("[json.b, json.a]")),
    /^REFUSED .*order \[json.a, json.b\]/,
  );
});

Deno.test("the ids and groups of totals keep their types, unless the table is new", () => {
  const sums = (table: string) => ({
    sums: postgres(
      `table: ${table}, aggregate: { id: json.id, by: { shop: json.shop }, values: { n: count } }`,
    ),
  });
  assertMatch(
    retyped("text", "auto", sums("a")),
    /^REFUSED .*"sums".*\{ id: text, shop: text \}.*a new table/,
  );
  const kept = '{ id: text, shop: text, "*": auto }';
  assertEquals(retyped("text", kept, sums("a")), "");
  assertEquals(
    edit({ in: read("text"), ...sums("a") }, { in: read("auto"), ...sums("b") })
      .includes("REFUSED"),
    false,
  );
});

Deno.test("the refusal of a file without types first advises the types that keep the keys", () => {
  const text = `{ id: p, edges: [in -> d -> out], stages: [
    { id: in, ${read("")} }, { id: d, ${dedupe()} }, { id: out, sink: out }] }`;
  const error = assertThrows(() => readPipelines("p.yaml", text));
  assertMatch(
    `${error}`,
    /keys of "d", set types: \{ id: text, "\*": auto \}.*types: auto/,
  );
});
