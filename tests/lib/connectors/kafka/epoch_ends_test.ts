import { assertEquals } from "@std/assert";
import { EpochEnds } from "../../../../lib/connectors/kafka/epoch_ends.ts";
import {
  batchAt,
  setInt64,
} from "../../../../lib/connectors/kafka/message_format.ts";

/** Batches of ten messages from `offset` on, one for each epoch. */
function batches(offset: number, ...epochs: number[]): DataView {
  const view = new DataView(new ArrayBuffer(epochs.length * batchAt.messages));
  epochs.forEach((epoch, n) => {
    const at = n * batchAt.messages;
    setInt64(view, at + batchAt.firstOffset, offset + 10 * n);
    view.setInt32(at + batchAt.length, batchAt.messages - batchAt.leaderEpoch);
    view.setInt32(at + batchAt.leaderEpoch, epoch);
    view.setInt32(at + batchAt.lastOffsetDelta, 9);
  });
  return view;
}

Deno.test("EpochEnds finds where the log of a leader without the latest epochs differs", () => {
  const ends = new EpochEnds();
  ends.note("a", { epoch: -1, offset: 0 }, batches(0, 0, 0, 2));
  ends.note("a", { epoch: 2, offset: 30 }, batches(30, 5));
  const at = (epoch: number, offset: number, origin = "a") =>
    ends.divergence(origin, { epoch: 5, offset: 40 }, { epoch, offset });
  assertEquals([at(5, 35), at(2, 30), at(0, 15)], [35, 30, 15]);
  // The leader has messages of that epoch that the source has never seen.
  assertEquals([at(0, 25), at(2, 99)], [20, 30]);
  assertEquals([at(1, 25), at(0, 20, "b")], [-1, -1]);
});
