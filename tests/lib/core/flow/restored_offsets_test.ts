import { assertEquals } from "@std/assert";
import { Code } from "../../../../lib/base/errors.ts";
import type { State } from "../../../../lib/core/cluster/state/state.ts";
import { offsetPort } from "../../../../lib/router/start/offset_port.ts";
import { rejection } from "../../../fixtures/assertions/rejection.ts";

Deno.test("a flow sees a restore as a reset, and commits no position from before it", async () => {
  // Partition 1 was reset before the backup, and partition 2 after restore 41.
  const epochs = [undefined, 9, 50];
  const state = {
    restoredAt: 41,
    isRestoring: false,
    position: (_: string, partition: number) =>
      epochs[partition] && { offset: 2n, epoch: epochs[partition] },
  };
  const stored: number[][] = [];
  const port = offsetPort(state as unknown as State, (positions) => {
    stored.push(...positions.map(({ partition, epoch }) => [partition, epoch]));
    return Promise.resolve();
  });
  const commit = async (...pairs: [number, number][]) =>
    await port.commit(pairs.map(([partition, epoch]) => (
      { sourceId: "shop", partition, epoch, offset: 7n, hold: undefined }
    )));
  assertEquals(
    [0, 1, 2, 2 ** 30].map((each) => port.committed("shop", each)?.epoch),
    [41, 41, 50, undefined],
  );
  await commit([0, 0], [1, 9], [0, 41], [1, 41], [2, 41], [2, 50]);
  assertEquals(stored, [[0, 0], [1, 9], [2, 41], [2, 50]]);
  state.isRestoring = true;
  await rejection(commit([0, 41]), Code.Unavailable);
});
