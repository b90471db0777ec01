import { assertEquals } from "@std/assert";
import {
  conditionsBefore,
  pathsTo,
  placesFrom,
  placesIn,
  sinkTargetOf,
  wayDigest,
} from "../../../../lib/core/topology/places.ts";
import { placedPipeline } from "../../../../lib/core/topology/placed_pipeline.ts";
import { pipelineOf } from "../../../fixtures/flow/path_pipelines.ts";

const shop = pipelineOf("shop", "in split:a book, in book, split mail:b");
const at = (id: string, pipeline = shop) =>
  placesIn(pipeline).find(({ stage }) => stage.id === id)!;

Deno.test("a place knows its paths, its conditions, and the stages behind it", () => {
  assertEquals(["book", "mail"].map((id) => pathsTo(at(id))), [2, 1]);
  const conditions = ["book", "mail"].map((id) => conditionsBefore(at(id)));
  assertEquals(conditions.map(({ size }) => size), [1, 2]);
  const behind = placesFrom(at("split")).map(({ stage }) => stage.id);
  assertEquals(behind, ["split", "book", "mail"]);
});

Deno.test("sinks of two pipelines have one target, unless consumers pull them", () => {
  const other = pipelineOf("other", "in out=book");
  assertEquals(sinkTargetOf(at("out", other)), sinkTargetOf(at("book")));
  const relayed = placedPipeline(other, ({ kind }) => kind === "sink");
  assertEquals(sinkTargetOf(at("out", relayed)), "other/out");
});

Deno.test("the digest of a way changes only with what lies before the stage", () => {
  const digestOf = (paths: string) =>
    wayDigest(at("book", pipelineOf("shop", paths)));
  const same = [
    "in f=check book:a, in mail",
    "in mask mail, in f=check book:a",
  ];
  assertEquals(new Set(same.map(digestOf)).size, 1);
  const others = [
    "in f=check book:b",
    "in f=mask book:a",
    "in f=check:a book:a",
  ];
  assertEquals(new Set([...same, ...others].map(digestOf)).size, 4);
});
