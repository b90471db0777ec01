import { assert, assertEquals } from "@std/assert";
import type { PartitionPosition } from "../../../lib/core/flow/ports.ts";
import { Code, ConveyorError } from "../../../lib/base/errors.ts";
import { sidecarSourcesKeptMax } from "../../../lib/sidecar/limits.ts";
import {
  type OffsetsClient,
  sidecarCommitsAtOnce,
  SidecarOffsets,
} from "../../../lib/sidecar/sidecar_offsets.ts";

const { signal } = new AbortController();

function positionOf(offset: bigint, epoch = 0): PartitionPosition {
  return { offset, hold: undefined, epoch };
}

/** A cluster that knows the offset of every source, unless it is unavailable. */
class Cluster implements OffsetsClient {
  readonly positions: Map<number, PartitionPosition> = new Map([
    [0, positionOf(7n)],
    [3, positionOf(0n)],
  ]);
  readonly committed: string[] = [];
  away = false;
  atOnce = 0;
  atOnceMost = 0;

  committedPositions(): Promise<Map<number, PartitionPosition>> {
    return this.away
      ? Promise.reject(new ConveyorError(Code.Unavailable, "away"))
      : Promise.resolve(this.positions);
  }

  async commitPosition(
    sourceId: string,
    partition: number,
    { offset, epoch }: PartitionPosition,
  ): Promise<boolean> {
    this.atOnceMost = Math.max(this.atOnceMost, ++this.atOnce);
    await Promise.resolve();
    this.atOnce--;
    this.committed.push(`${sourceId}/${partition} ${offset}`);
    return epoch >= (this.positions.get(partition)?.epoch ?? 0);
  }
}

Deno.test("SidecarOffsets counts all records before the resume position of a source as committed", async () => {
  const changed: unknown[] = [];
  const offsets = new SidecarOffsets(
    new Cluster(),
    (...partition) => changed.push(partition),
    () => {},
  );
  assertEquals(offsets.committed("a", 0), undefined);
  assertEquals((await offsets.positions("a", signal)).get(0), 8n);
  const committed = [0, 1, 3].map((each) =>
    offsets.committed("a", each)?.offset
  );
  assertEquals(committed, [7n, undefined, 0n]);
  assertEquals(changed, [["a", 0], ["a", 3]]);
});

Deno.test("SidecarOffsets knows its own commits, unless the partition was reset", async () => {
  const cluster = new Cluster();
  const offsets = new SidecarOffsets(cluster, () => {}, () => {});
  await offsets.positions("a", signal);
  const place = { sourceId: "a", partition: 0 };
  const hold = { first: 10n, last: 12n };
  await offsets.commit([{ ...place, offset: 9n, hold, epoch: 0 }]);
  assertEquals(offsets.committed("a", 0), { offset: 9n, hold, epoch: 0 });
  cluster.positions.set(0, positionOf(3n, 5));
  await offsets.commit([{ ...place, offset: 12n, hold: undefined, epoch: 0 }]);
  assertEquals(offsets.committed("a", 0), positionOf(3n, 5));
  // The answer to an earlier commit comes late.
  cluster.positions.delete(0);
  await offsets.commit([{ ...place, offset: 12n, hold: undefined, epoch: 0 }]);
  assertEquals(offsets.committed("a", 0), positionOf(3n, 5));
});

Deno.test("SidecarOffsets.lookForResets() applies new offsets only after a reset", async () => {
  const cluster = new Cluster();
  const steps: string[] = [];
  const offsets = new SidecarOffsets(
    cluster,
    (sourceId, partition) => steps.push(`changed ${sourceId}/${partition}`),
    (sourceId) => steps.push(`reset ${sourceId}`),
  );
  const look = async () => {
    await offsets.lookForResets(["a"], signal);
    return steps.splice(0);
  };
  // A source that was never loaded asks for its offset anyway.
  assertEquals(await look(), []);
  await offsets.positions("a", signal);
  assertEquals(steps.splice(0), ["changed a/0", "changed a/3"]);
  cluster.positions.set(0, positionOf(9n));
  assertEquals(await look(), []);
  assertEquals(offsets.committed("a", 0)?.offset, 7n);
  cluster.positions.set(0, positionOf(3n, 5));
  cluster.away = true;
  assertEquals(await look(), []);
  cluster.away = false;
  assertEquals(await look(), ["changed a/0", "changed a/3", "reset a"]);
  assertEquals(offsets.committed("a", 0), positionOf(3n, 5));
  assertEquals(await look(), []);
});

Deno.test("SidecarOffsets commits the hold of refused first records until they are skipped", async () => {
  const cluster = new Cluster();
  const offsets = new SidecarOffsets(cluster, () => {}, () => {});
  await offsets.positions("a", signal);
  const hold = { first: 1n, last: 3n };
  const held = { offset: undefined, hold, epoch: 0 };
  await offsets.commit([1, 2].map((partition) => ({
    sourceId: "a",
    partition,
    ...held,
  })));
  assertEquals(cluster.committed, ["a/1 undefined", "a/2 undefined"]);
  offsets.skipRefused("a", 1);
  const holds = () => [1, 2].map((each) => offsets.committed("a", each)?.hold);
  assertEquals(holds(), [undefined, hold]);
  offsets.skipRefused("a", undefined);
  assertEquals(holds(), [undefined, undefined]);
});

Deno.test("SidecarOffsets lets a source start without the cluster", async () => {
  const cluster = new Cluster();
  cluster.away = true;
  const offsets = new SidecarOffsets(cluster, () => {}, () => {});
  await offsets.expect("a", signal);
  assertEquals(offsets.committed("a", 0), undefined);
  cluster.away = false;
  await offsets.expect("a", signal);
  assertEquals(offsets.committed("a", 0)?.offset, 7n);
});

Deno.test("SidecarOffsets learns of an earlier reset if its source has started without the cluster", async () => {
  const cluster = new Cluster();
  cluster.positions.set(0, positionOf(3n, 5));
  const offsets = new SidecarOffsets(cluster, () => {}, () => {});
  await offsets.commit([{ sourceId: "a", partition: 0, ...positionOf(9n) }]);
  assertEquals(offsets.committed("a", 0), positionOf(3n, 5));
});

Deno.test("SidecarOffsets forgets the source that was not requested for longest", async () => {
  const offsets = new SidecarOffsets(new Cluster(), () => {}, () => {});
  await offsets.positions("first", signal);
  for (let at = 1; at < sidecarSourcesKeptMax; at++) {
    await offsets.positions(`s${at}`, signal);
  }
  await offsets.positions("first", signal);
  await offsets.positions("more", signal);
  const known = ["first", "s1", "s2", "more"].map((id) =>
    offsets.committed(id, 0) !== undefined
  );
  assertEquals(known, [true, false, true, true]);
});

Deno.test("SidecarOffsets.commit() commits all offsets, a limited number at a time", async () => {
  const cluster = new Cluster();
  const offsets = new SidecarOffsets(cluster, () => {}, () => {});
  const count = 2 * sidecarCommitsAtOnce + 1;
  await offsets.commit(
    Array.from({ length: count }, (_, at) => ({
      sourceId: "a",
      partition: at,
      offset: BigInt(at),
      hold: undefined,
      epoch: 0,
    })),
  );
  assertEquals(cluster.committed.length, count);
  assert(cluster.committed.includes(`a/${count - 1} ${count - 1}`));
  assertEquals(cluster.atOnceMost, sidecarCommitsAtOnce);
});

Deno.test("SidecarOffsets counts the partitions for which it has stored a hold, until the hold ends", async () => {
  const offsets = new SidecarOffsets(new Cluster(), () => {}, () => {});
  const commit = (sourceId: string, hold?: { first: bigint; last: bigint }) =>
    offsets.commit([{ sourceId, partition: 0, ...positionOf(1n), hold }]);
  for (const name of "aab") await commit(name, { first: 2n, last: 2n });
  assertEquals(offsets.heldPartitions(), 2);
  await commit("a");
  assertEquals(offsets.heldPartitions(), 1);
});
