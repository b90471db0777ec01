import { assertEquals } from "@std/assert";
import { snapshotPartitions } from "../../../../../lib/core/cluster/limits.ts";
import {
  above,
  PartitionHolds,
} from "../../../../../lib/core/cluster/state/partition_holds.ts";
import { SnapshotReader } from "../../../../../lib/core/cluster/state/snapshot_reader.ts";
import { snapshotChunks } from "../../../../../lib/core/cluster/state/snapshot_writer.ts";

const hold = { first: 101n, last: 2n ** 64n - 1n };

Deno.test("PartitionHolds has rows only for partitions with a hold or an epoch", () => {
  const holds = new PartitionHolds();
  holds.set("a", 7, { hold, epoch: 0 });
  holds.set("a", 3, { hold: undefined, epoch: 2 ** 40 });
  holds.set("b", 0, { hold: undefined, epoch: 0 });
  assertEquals(holds.size, 2);
  assertEquals(holds.list("a"), [
    { partition: 3, hold: undefined, epoch: 2 ** 40 },
    { partition: 7, hold, epoch: 0 },
  ]);
  holds.pass("a", 7, 150n);
  assertEquals(holds.get("a", 7)?.hold, { ...hold, first: 151n });
  holds.pass("a", 7, hold.last);
  assertEquals([holds.get("a", 7), holds.size], [undefined, 1]);
  assertEquals(holds.get("b", 0), undefined);
});

Deno.test("PartitionHolds writes its current rows into a snapshot, and nothing if it has none", () => {
  const holds = new PartitionHolds();
  assertEquals([...holds.freeze(1)], []);
  const partitions = Array.from(
    { length: snapshotPartitions + 1 },
    (_, i) => i,
  );
  for (const partition of partitions) {
    holds.set("a", partition, { hold, epoch: partition });
  }
  const frozen = holds.freeze(2);
  holds.set("a", 0, { hold: undefined, epoch: 0 });
  holds.set("b", 0, { hold, epoch: 9 });
  const copy = new PartitionHolds();
  const reader = new SnapshotReader();
  for (const chunk of snapshotChunks([frozen])) {
    for (const entry of reader.push(chunk)) {
      assertEquals(copy.load(entry), true);
    }
  }
  assertEquals([copy.size, copy.list("b")], [partitions.length, []]);
  assertEquals(
    copy.list("a"),
    partitions.map((partition) => ({ partition, hold, epoch: partition })),
  );
});

Deno.test("above() returns the part of a hold above an offset", () => {
  const ten = { first: 10n, last: 19n };
  assertEquals(above(ten, undefined), ten);
  assertEquals(above(ten, 9n), ten);
  assertEquals(above(ten, 10n), { first: 11n, last: 19n });
  assertEquals(above(ten, 19n), undefined);
  assertEquals(above(undefined, 5n), undefined);
});
