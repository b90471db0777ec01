import { assertEquals } from "@std/assert";
import {
  closedExcept,
  onlyPath,
  skipsEdge,
} from "../../../../../lib/core/flow/dues/dues.ts";
import { placesIn } from "../../../../../lib/core/topology/places.ts";
import { pipelineOf } from "../../../../fixtures/flow/path_pipelines.ts";

const pipeline = pipelineOf("shop", "in check book, in mail");
const [, check, book, mail] = placesIn(pipeline);
const whole = { isPart: false, lineage: 7 }, closed = new Map();

Deno.test("a record for one sink takes only the edges on the way to it", () => {
  const dues = { closed: closedExcept(pipeline, [book.stage.index]) };
  assertEquals(
    [["in", check], ["check", book], ["in", mail]]
      .map(([from, to]) => skipsEdge(dues, from, to, whole)),
    [false, false, true],
  );
});

Deno.test("a receipt counts only for the whole record on its path", () => {
  const skips = (path, record) =>
    skipsEdge(
      { closed, taken: new Map([["mail", [path]]]) },
      "in",
      mail,
      record,
    );
  assertEquals([7, onlyPath, 8].map((it) => skips(it, whole)), [
    true,
    true,
    false,
  ]);
  const part = { ...whole, isPart: true };
  assertEquals([7, onlyPath].map((it) => skips(it, part)), [false, false]);
});

Deno.test("a sink gets a repair only of a record with a key", () => {
  assertEquals(
    [undefined, { key: "a" }, { key: undefined }].map((sink) =>
      skipsEdge({ closed, needsKey: true }, "in", mail, { ...whole, sink })
    ),
    [false, false, true],
  );
});
