/**
 * Goal: a pipeline of release 65e7f5e with a condition that is refused goes on after its edit, at its producer's
 * offset and with its idempotency keys. Method: as in waiting_pipelines_test.ts. This release has no connectors.
 */
import { assertEquals, assertMatch } from "@std/assert";
import {
  AdminClient,
  RegistryClient,
  ServiceType,
  StageType,
} from "@conveyor/grpc";
import { serveSink } from "@conveyor/grpc/connector";
import type { ServerProcessOptions } from "../fixtures/process/server_process.ts";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import { andUndo } from "../fixtures/releases/needed_edits.ts";
import { push } from "../fixtures/releases/pipelines.ts";
import {
  releaseMissing,
  withVersions,
} from "../fixtures/releases/released_source.ts";
import { untilEqual } from "../fixtures/releases/watching.ts";
import { HostedRouter } from "../fixtures/routers/hosted_router.ts";

const release = "65e7f5e";
const stage = (id: string, stageType: StageType) => ({
  id,
  stageType,
  serviceSelector: { serviceName: id },
});
const pipeline = (recordType: string) => ({
  id: "shop",
  enabled: true,
  stages: [stage("in", StageType.Source), stage("out", StageType.Sink)],
  edges: [{
    fromStage: "in",
    toStage: "out",
    condition: { not: { condition: { recordType } } },
  }],
});

/** Pushes the records 1 to `last`. Returns the number and the idempotency key of each that arrives. */
async function run(
  version: ServerProcessOptions,
  last: number,
  prepare?: (admin: AdminClient, router: HostedRouter) => Promise<unknown>,
): Promise<[bigint, string][]> {
  const arrivals: [bigint, string][] = [];
  await using router = await HostedRouter.start(version);
  await using admin = await AdminClient.connect(router.url);
  await prepare?.(admin, router);
  await using sink = await serveSink(
    {
      writeBatch(records) {
        for (const { id } of records) {
          arrivals.push([id!.sequenceNumber, id!.idempotencyKey.toHex()]);
        }
      },
    },
    { address: "127.0.0.1:0", signals: false },
  );
  await using registry = await RegistryClient.connect(router.url);
  await registry.register({
    identity: {
      serviceId: "out",
      name: "out",
      serviceType: ServiceType.Sink,
      capabilities: ["exactly_once"],
    },
    endpoint: { host: "127.0.0.1", port: Number(sink.address.split(":")[1]) },
    heartbeatInterval: { seconds: 3_600n, nanos: 0 },
  });
  await push(router, "in", 1, ...Array(last).fill({}));
  router.process.signal("SIGTERM");
  assertEquals(await router.process.ended(), 0);
  return arrivals;
}

testOrSkip(
  await releaseMissing(release),
  `a waiting pipeline of release ${release} keeps its offset and its keys`,
  () =>
    withVersions(release, async ({ folder, released, present }) => {
      await run(
        released,
        1,
        (admin) => admin.createPipeline(pipeline("re:^test")),
      );
      const expected = await andUndo(`${folder}/data`, () => run(released, 2));
      assertEquals(
        expected.map(([number]) => number),
        [2n],
      );
      assertMatch(expected[0][1], /./);
      const found = await run(present, 2, async (admin, router) => {
        const isWaiting = async () =>
          (await admin.problems({})).open.some(({ kind }) =>
            kind === "edit_needed"
          );
        await untilEqual(router, isWaiting, true);
        await admin.updatePipeline("shop", pipeline("test*"));
      });
      assertEquals(found, expected);
    }),
);
