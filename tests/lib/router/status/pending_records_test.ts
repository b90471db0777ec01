import { assertEquals } from "@std/assert";
import { Code, ConveyorError } from "../../../../lib/base/errors.ts";
import type { ReplicatedState } from "../../../../lib/core/cluster/consensus/replicated_state.ts";
import { dataPlaneService } from "../../../../lib/router/handlers/source/data_plane_handler.ts";
import { PendingRecords } from "../../../../lib/router/status/pending_records.ts";
import { codecOf } from "../../../../proto/codec.ts";
import type { PipelineConfig } from "../../../../proto/messages/router.ts";
import { schema } from "../../../../proto/schema.ts";
import { pipelineConfig } from "../../../fixtures/flow/pipelines.ts";
import { type Served, served } from "../../../fixtures/net/served.ts";

const config = codecOf<PipelineConfig>(
  schema.lookupType("conveyor.router.PipelineConfig"),
).encode(pipelineConfig());

/** What router 1 finds about the pipeline "orders", with these other routers and sidecars. */
async function found(
  routers: readonly (Served | undefined)[],
  sidecars: Readonly<Record<string, { service: string; url: string }>>,
  raft = "http://127.0.0.1:1",
): Promise<string[]> {
  const pending = new PendingRecords({
    pulls: { reads: () => false },
    nodeId: 1,
    useTls: false,
    dial: {},
    hasLeft: (id) => id === 2,
    flow: { report: () => undefined, pipelineIds: ["orders"] },
    replicated: {
      metadata: {
        members: [undefined, ...routers].map((_, at) => ({
          id: at + 1,
          // The Raft address, which serves other nodes only.
          address: raft,
          removed: false,
        })),
      },
      state: {
        nodes: {
          list: () =>
            routers.flatMap((router, at) =>
              router
                ? [{ nodeId: at + 2, address: new URL(router.url).host }]
                : []
            ),
        },
        pipelines: { get: () => ({ pipelineId: "orders", config }) },
        sidecars: {
          list: () =>
            Object.entries(sidecars).map(([sidecarId, { service, url }]) => ({
              sidecarId,
              endpoint: url,
              services: [{ serviceName: service }],
            })),
        },
      },
    } as unknown as ReplicatedState,
  });
  await using search = pending.search("orders");
  const all = await search.look(2_000, new AbortController().signal);
  return all.map(({ place, records, takesRecords, error, isSilent }) =>
    [
      place.replace(/ at .*/, ""),
      records,
      ...takesRecords ? ["takes more"] : [],
      ...error ? [error.replace(/^Cannot call .*?: |;.*/, "")] : [],
      ...isSilent ? ["silent"] : [],
    ].join(": ")
  );
}

const refuses = (code: Code, reason: string = Code[code]) => () => {
  throw new ConveyorError(code, `Cannot answer: ${reason}`);
};

Deno.test("a search asks every router, and each sidecar that may have records of the pipeline", async () => {
  await using present = await served(dataPlaneService, {
    getPendingRecords: ({ pipelineId }) => ({
      records: pipelineId === "orders" ? 7n : 0n,
    }),
  });
  await using taking = await served(dataPlaneService, {
    getPendingRecords: () => ({ records: 5n, takesRecords: true }),
  });
  await using denying = await served(dataPlaneService, {
    getPendingRecords: refuses(Code.PermissionDenied),
  });
  await using stopping = await served(dataPlaneService, {
    getPendingRecords: refuses(Code.Unavailable),
  });
  const answers = await found([present, taking, undefined, stopping], {
    a: { service: "out", url: present.url },
    b: { service: "out", url: denying.url },
    other: { service: "another", url: stopping.url },
  }, stopping.url);
  assertEquals(answers, [
    "router 1: 0: takes more",
    "router 2: 7",
    "router 3: 5: takes more",
    "router 4: 0: no contact with it: silent",
    "router 5: 0: Cannot answer: Unavailable: silent",
    "sidecar a: 7",
    "sidecar b: 0: Cannot answer: PermissionDenied",
  ]);
});

Deno.test("a router or sidecar whose process has ended has no records in flight", async () => {
  await using ended = await served(dataPlaneService, {
    getPendingRecords: refuses(
      Code.Unavailable,
      "connect ECONNREFUSED 10.0.0.2:50051",
    ),
  });
  const sidecars = { a: { service: "out", url: ended.url } };
  assertEquals(await found([ended, undefined], sidecars, ended.url), [
    "router 1: 0: takes more",
    "router 2: 0",
    "router 3: 0",
    "sidecar a: 0",
  ]);
});

Deno.test("a router whose name has gone has no records in flight, if it has left the cluster", async () => {
  await using nameless = await served(dataPlaneService, {
    getPendingRecords: refuses(Code.Unavailable, "Name resolution failed"),
  });
  assertEquals(await found([undefined, undefined], {}, nameless.url), [
    "router 1: 0: takes more",
    "router 2: 0",
    "router 3: 0: no contact with it: silent",
  ]);
});
