import { assertEquals } from "@std/assert";
import { cursorKey } from "../../../../../lib/sdk/cursors/cursor_store.ts";
import type {
  NameKind,
  Reach,
} from "../../../../../lib/core/net/access/reach.ts";
import { progressName } from "../../../../../lib/core/flow/admission/progress_name.ts";
import { reachOf } from "../../../../fixtures/net/team_tokens.ts";
import { clusterKinds } from "../../../../../lib/core/net/access/checkpoint_kinds.ts";

function assertReaches(
  reach: Reach,
  kind: NameKind,
  reached: readonly string[],
  others: readonly string[],
): void {
  const all = [...reached, ...others];
  assertEquals(all.filter((name) => reach.has(name, kind)), reached);
}

Deno.test("Reach has a stage if it has the pipeline, and a progress if it has source and pipeline", () => {
  assertReaches(reachOf("shop*,carts"), "name", [
    "carts/in",
    progressName("carts", "shop-a"),
  ], [
    "payroll/shop",
    progressName("shop", "payroll"),
    progressName("payroll", "shop"),
  ]);
});

Deno.test("Reach follows a pipeline that was renamed into another team", () => {
  const presentIds = (id: string) => id.endsWith("-1") ? ["b-1"] : [];
  const [a, b] = ["a-*", "b-*"].map((it) => reachOf(it, { presentIds }));
  assertReaches(a!, "pipeline", ["a-2"], ["a-1", "b-1"]);
  assertReaches(a!, "name", ["a-2/in"], ["a-1/in"]);
  assertReaches(b!, "pipeline", ["a-1", "b-1"], ["a-2"]);
  assertReaches(b!, "name", ["a-1/in"], ["a-2/in"]);
});

Deno.test("Reach lacks a service whose id matches, if its name does not", () => {
  const serviceName = (id: string) => id === "a-1" ? "ledger" : undefined;
  for (const kind of ["serviceId", "checkpoint"] as const) {
    assertReaches(reachOf("a-*", { serviceName }), kind, ["a-2"], ["a-1", "b"]);
  }
});

Deno.test("Reach has the cursors of its sources, and never the checkpoints of routers", () => {
  const ofRouters = Object.values(clusterKinds).map(({ prefix }) => prefix);
  assertReaches(
    reachOf("c*,shop"),
    "checkpoint",
    [cursorKey("shop", 0), cursorKey("shop", 7)],
    [cursorKey("payroll", 7), ...ofRouters.map((prefix) => `${prefix}x`)],
  );
});

Deno.test("Reach changes a source only if it has all readers", () => {
  const readers = (id: string) => id === "a-1" ? ["a-x", "b-x"] : ["a-x"];
  const reach = reachOf("a-*", { readers });
  assertReaches(reach, "sharedSource", ["a-2"], ["a-1", "b-1"]);
});

Deno.test("follow() keeps to the pipeline of a stage through a further rename", () => {
  let present = "shop-b";
  const reach = reachOf("shop-*", {
    storedId: (id) => id === present ? "shop-a" : undefined,
    presentIds: (id) => ["shop-a", present].includes(id) ? [present] : [],
  });
  const isReached = reach.follow("shop-b/out", "name");
  assertEquals(isReached(), true);
  present = "hr";
  assertEquals(isReached(), false);
});
