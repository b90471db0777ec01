import { assertEquals } from "@std/assert";
import {
  fillMessage,
  fillMetrics,
  fillsOf,
} from "../../../../../lib/router/hosting/stages/buffer_fills.ts";

const fill = { bytes: 9, waitingBytes: 4, capacityBytes: 20, oldestMs: 1_500 };
const empty = { ...fill, bytes: 0, waitingBytes: 0, oldestMs: undefined };

Deno.test("a buffer has one figure of each kind, however many stages read it", () => {
  const lags = [
    { pipelineId: "a", stageId: "x", lag: { buffer: fillMessage(fill) } },
    { pipelineId: "a", stageId: "y", lag: { buffer: fillMessage(fill) } },
    { pipelineId: "b", stageId: "x", lag: { buffer: fillMessage(empty) } },
    { pipelineId: "c", stageId: "x", lag: {} },
  ];
  assertEquals([...fillsOf(lags)], [["a", fill], ["b", empty]]);
  assertEquals(
    fillMetrics(lags, 4_000).map((it) => it.samples.map(({ value }) => value)),
    [[9, 0], [4, 0], [20, 20], [2.5, 0]],
  );
});
