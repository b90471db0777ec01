import { assertEquals, assertRejects, assertStrictEquals } from "@std/assert";
import { Proposals } from "../../../../../lib/core/cluster/consensus/proposals.ts";

const answer = new Uint8Array([1]);

Deno.test("Proposals.settle() resolves a request for all its callers", async () => {
  const proposals = new Proposals();
  const first = proposals.open("a");
  assertStrictEquals(proposals.get("a"), first);
  proposals.settle("a", { index: 3, answer });
  assertEquals(await first, { index: 3, answer });
  assertEquals(proposals.size, 0);
});

Deno.test("Proposals.settle() ignores a request of another node", () => {
  const proposals = new Proposals();
  proposals.settle("other", { index: 3, answer });
  proposals.refuse("other", new Error("x"));
  assertEquals(proposals.size, 0);
});

Deno.test("Proposals.refuseAll() makes all requests fail", async () => {
  const proposals = new Proposals();
  const refused = ["a", "b"].map((request) =>
    assertRejects(() => proposals.open(request), Error, "lost")
  );
  proposals.refuseAll(new Error("lost"));
  await Promise.all(refused);
  assertEquals(proposals.size, 0);
});

Deno.test("Proposals.settleApplied() resolves the requests that a snapshot contains", async () => {
  const proposals = new Proposals();
  const held = proposals.open("held");
  const open = proposals.open("open");
  proposals.settleApplied(
    8,
    (request) => request === "held" ? answer : undefined,
  );
  assertEquals(await held, { index: 8, answer });
  assertEquals(proposals.size, 1);
  const refused = assertRejects(() => open, Error, "end");
  proposals.refuseAll(new Error("end"));
  await refused;
});
