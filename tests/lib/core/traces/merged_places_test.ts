import { assertEquals } from "@std/assert";
import { mergedPlaces } from "../../../../lib/core/traces/merged_places.ts";
import { RecordState } from "../../../../proto/messages/trace.ts";

const settled = { state: RecordState.Settled, pipelineId: "" };
const refused = { state: RecordState.Refused, pipelineId: "" };

Deno.test("mergedPlaces() says once that a number is settled or refused", () => {
  assertEquals(
    mergedPlaces([refused, { ...settled, process: "router 1" }, settled]),
    [settled],
  );
  assertEquals(mergedPlaces([refused, refused]), [refused]);
});

Deno.test("mergedPlaces() calls a record with a dead letter settled only for other pipelines", () => {
  const letter = { state: RecordState.DeadLetter, pipelineId: "a" };
  const other = { ...settled, pipelineId: "b" };
  assertEquals(
    mergedPlaces([settled, { ...settled, pipelineId: "a" }, other, letter]),
    [letter, other],
  );
});

Deno.test("mergedPlaces() names the buffers that took a settled record", () => {
  const letter = { state: RecordState.DeadLetter, pipelineId: "a" };
  assertEquals(mergedPlaces([refused], ["a"]), [refused]);
  assertEquals(
    mergedPlaces([settled, letter], ["a", "b"]).map((
      { pipelineId, reason },
    ) => [pipelineId, reason?.includes("buffer")]),
    [["a", undefined], ["b", true]],
  );
});
