/** The types that the routers of a cluster share. */
import { assertEquals, assertMatch } from "@std/assert";
import {
  type DataType,
  typeAt,
} from "../../../../../lib/connectors/shared/column_types/data_type.ts";
import { ClusterTypes } from "../../../../fixtures/drivers/cluster_types.ts";

const object = (kinds: Record<string, string>): DataType => ({
  kind: "object",
  fields: Object.entries(kinds).map(([name, kind]) =>
    [name, { kind } as DataType] as const
  ),
});
const assertType = (found: DataType, wanted: DataType) =>
  assertEquals(JSON.stringify(found), JSON.stringify(wanted));

Deno.test("a sink sees what partitions and routers have announced at the same time", async () => {
  const cluster = new ClusterTypes();
  const [one, two] = [1, 2].map((id) => cluster.stage("in", id).types);
  await Promise.all([
    one!.announce(object({ a: "int" })),
    one!.announce(object({ b: "bytes" })),
    two!.announce(object({ a: "long", c: "string" })),
  ]);
  const { atSource } = await cluster.stage("out").types.load();
  assertEquals(
    ["a", "b", "c"].map((name) => typeAt(atSource, [name]).kind),
    ["long", "bytes", "string"],
  );
  const { saves } = cluster;
  await cluster.stage("in").types.announce(object({ c: "string" }));
  assertEquals(cluster.saves, saves);
});

Deno.test("of the types that earlier sinks have kept for a target, the first entry counts", async () => {
  const cluster = new ClusterTypes();
  for (const [key, a] of [["out 1", "string"], ["out 2", "boolean"]] as const) {
    cluster.entries.set(key, {
      stageId: "out",
      target: "here",
      type: object({ a }),
    });
  }
  const { types } = cluster.stage("out");
  assertType((await types.load("here")).earlier, object({ a: "string" }));
  assertEquals((await types.load("there")).earlier.kind, "null");
});

Deno.test("a source warns of a type that is too large, and goes on", async () => {
  const cluster = new ClusterTypes(), { types, logged } = cluster.stage("in");
  await types.announce(object({ ["x".repeat(300_000)]: "int" }));
  assertMatch(`${logged}`, /too large/);
  assertEquals(cluster.saves, 0);
});

Deno.test("exact types refine stored entries that lack them, and never contradict them", async () => {
  const cluster = new ClusterTypes();
  const earlier = object({ id: "string", n: "long", old: "int" });
  for (const key of ["in 1", "in 2"]) {
    cluster.entries.set(key, { stageId: "in", type: earlier });
  }
  await cluster.stage("in").types.announce(object({ id: "uuid", n: "tiny" }));
  const { atSource } = await cluster.stage("out").types.load();
  assertType(atSource, object({ id: "uuid", n: "long", old: "int" }));
  assertType(cluster.entries.get("in 1")!.type, earlier);
});
