/** Router 1 asks router 2, whose call fails. */
import { assertEquals } from "@std/assert";
import { Code, ConveyorError } from "../../../../../lib/base/errors.ts";
import { OtherKeys } from "../../../../../lib/router/hosting/placement/other_keys.ts";

function outcome(
  code: Code,
  { expired = false, leaseMs = 1_000, ids = [1, 2] } = {},
): Promise<string> {
  const nodes = ids.map((nodeId) => ({ nodeId, expired }));
  const keys = new OtherKeys({
    nodeId: 1,
    replicated: {
      state: { nodes: { list: () => nodes }, pipelines: new Map() },
    },
    peers: {
      newChannels: () => {},
      call: () => Promise.reject(new ConveyorError(code, "failed")),
    },
    leaseLeftMs: () => leaseMs,
  });
  return keys.ask({
    pipelineId: "p",
    stageId: "new",
    digests: new Uint8Array(),
  })
    .then(() => "passes", ({ message }) => message);
}

const waits = "Cannot ask router 2 for its keys: failed";

Deno.test("records wait for a silent router only while both routers have a lease", async () => {
  assertEquals(await outcome(Code.Unavailable), waits);
  assertEquals(await outcome(Code.Unavailable, { expired: true }), "passes");
  assertEquals(await outcome(Code.Unavailable, { leaseMs: 0 }), "passes");
});

Deno.test("records wait until all routers know their router", async () => {
  assertEquals(await outcome(Code.FailedPrecondition, { leaseMs: 0 }), waits);
  assertEquals(
    await outcome(Code.Unavailable, { ids: [2] }),
    "Router 1 has no lease, so the other routers do not see its keys",
  );
});
