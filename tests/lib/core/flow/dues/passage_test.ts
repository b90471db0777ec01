import { assertEquals } from "@std/assert";
import { noteOf, saidOf } from "../../../../../lib/core/flow/dues/passage.ts";
import { placesIn } from "../../../../../lib/core/topology/places.ts";
import { pipelineOf } from "../../../../fixtures/flow/path_pipelines.ts";

function said(paths: string, id: string, ...texts: string[]) {
  const place = placesIn(pipelineOf("shop", paths)).find((it) =>
    it.stage.id === id
  )!;
  return saidOf(new Set(texts.map((it) => noteOf(place, it))), place);
}

Deno.test("of the notes of release 0.3.0, only those about a whole record are a proof", () => {
  const all = ["part 0", "part all", "part 4711", "lineage 0"]
    .map((it) => said("in mail", "mail", it));
  assertEquals(all.map((it) => it.hasAll), [true, true, false, false]);
  assertEquals(all.filter((it) => !it.hasAny || it.taken.length > 0), []);
});

Deno.test("a note does not count for a further path", () => {
  const join = "in check mail, in mask check";
  assertEquals(said(join, "mail", "part all").hasAll, false);
  assertEquals(said(join, "mail", "part all", "paths 2").hasAll, true);
  assertEquals(said(join, "check", "part 0", "path 7").taken, [7]);
  assertEquals(said("in check mail", "check", "part 0").taken, [-1]);
});
