import { assertEquals } from "@std/assert";
import { JointEdit } from "../../../../lib/core/topology/joint_edit.ts";
import { placesIn } from "../../../../lib/core/topology/places.ts";
import { pipelineOf } from "../../../fixtures/flow/path_pipelines.ts";

const before = pipelineOf("shop", "in f=enrich out=book, in post=mail");

const restarts: Record<string, readonly string[]> = {
  "in post=mail, in f=enrich out=book": [],
  "in f=enrich out=book2, in post=mail": [],
  "in f=enrich out=book, in post=mail, in audit": [],
  "in f=check out=book, in post=mail": ["out"],
  "in f=enrich mask out=book, in post=mail": ["out"],
  "in f=enrich out=book, in post=mail:a": ["post"],
  "in f=enrich out=book": ["post"],
  "in f=enrich audit, in out=book, in post=mail": ["f", "out"],
  "in f=enrich out=mail, in post=book": ["f", "out", "post"],
};

for (const [paths, expected] of Object.entries(restarts)) {
  Deno.test(`records start again at [${expected}] after an edit to "${paths}"`, () => {
    const after = pipelineOf("shop", paths);
    const edit = new JointEdit([{ befores: [before], after }]);
    const ids = placesIn(before)
      .filter((it) => it.stage.kind !== "source" && edit.restartsAt(it, false))
      .map(({ stage }) => stage.id);
    assertEquals(ids, expected);
  });
}
