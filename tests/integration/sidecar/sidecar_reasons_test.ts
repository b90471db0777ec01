/**
 * Goal: the source and the operator of a sidecar learn why records are not settled. Method: a router and a
 * sidecar in this process, and pipelines that cannot do their work.
 */
import { assertEquals } from "@std/assert";
import {
  CoordinatorClient,
  type PodService,
  Sidecar,
  SourceClient,
} from "@conveyor/grpc";
import { serveSink } from "@conveyor/grpc/connector";
import { ServiceType } from "../../../proto/messages/sidecar.ts";
import { sidecarDataService } from "../../../proto/services.ts";
import { served } from "../../fixtures/net/served.ts";
import { ctl } from "../../fixtures/process/ctl.ts";
import {
  line,
  lineAs,
  numberOf,
  numbers,
  RouterSetup,
} from "../../fixtures/routers/router_setup.ts";
import { until } from "../../fixtures/time/until.ts";

Deno.test("a sidecar reports why records wait or are refused, to the source and in the status of the pipeline", async () => {
  await using setup = await RouterSetup.start();
  const admin = await setup.admin();
  await admin.createPipeline(line("nowhere", "store"));
  await admin.createPipeline(lineAs("whole", "store"));
  await using store = await serveSink(() => {}, {
    address: "127.0.0.1:0",
    signals: false,
  });
  await using sidecar = new Sidecar({
    sidecarId: "pod-1",
    routers: setup.url,
    grpcAddr: "127.0.0.1:0",
    services: [
      { name: "numbers", type: "source" },
      { name: "store", type: "sink", url: `http://${store.address}` },
    ],
    settings: { drainTimeoutMs: 100 },
  });
  const { grpc } = await sidecar.start();
  const url = `http://${grpc}`;
  /** Pushes one record until its stall notice or error is the expected one. */
  const refusalOf = async (
    sourceId: string,
    pipelineId: string,
    expected: string,
  ): Promise<void> => {
    const source = await SourceClient.connectToSidecar(url, sourceId, {
      pipelineId,
    });
    const pushed = source.push(numbers(1)).catch(() => {});
    await until(() => Promise.resolve(source.refusal !== undefined));
    assertEquals(source.refusal, expected);
    await source.close();
    await pushed;
  };
  const troubleOf = async (id: string, stageId: string) => {
    const found = await admin.getPipeline(id, { includeSidecars: true });
    return found?.status.sidecarStatuses[stageId]?.trouble;
  };

  const missing = 'UNAVAILABLE: no pod has a working service "nowhere"';
  await refusalOf(
    "numbers",
    "line",
    `records wait at stage "nowhere" of pipeline "line": ${missing}`,
  );
  await until(async () =>
    await troubleOf("line", "nowhere") === `sidecar pod-1: ${missing}`
  );
  await refusalOf(
    "numbers",
    "other",
    'there is no enabled pipeline "other" that takes records of source "numbers"',
  );
  await refusalOf(
    "stranger",
    "",
    'source "stranger" is not a service of this sidecar: add "stranger=source" to LOCAL_SERVICES',
  );

  // Another pipeline that accepts the record must not delay its ack.
  await using counted = await SourceClient.connectToSidecar(url, "numbers", {
    pipelineId: "whole",
  });
  await counted.push(numbers(10, 100));
  await until(async () => {
    const whole = await admin.getPipeline("whole", { includeSidecars: true });
    return whole?.status.sidecarStatuses.store?.recordsProcessed === 10n;
  });

  // Once a pipeline accepts the records, the source learns what they wait for now.
  const early = await SourceClient.connectToSidecar(url, "numbers", {
    pipelineId: "late",
  });
  const pushed = early.push(numbers(1)).catch(() => {});
  await until(() => early.refusal?.startsWith("there is no enabled") === true);
  await admin.createPipeline(lineAs("late", "nowhere"));
  await until(() => early.refusal?.startsWith("records wait") === true);
  await until(async () => await troubleOf("late", "numbers") === "");
  await early.close();
  await pushed;

  const listed = async (part: "open" | "ended") => {
    const query = { pipelineId: "line", includeEnded: true };
    return (await admin.problems(query))[part]
      .filter(({ stageId }) => stageId === "nowhere")
      .map(({ kind, places, text }) => `${kind} on ${places}: ${text}`);
  };
  const problem = "stage_waiting on sidecar pod-1: The stage cannot work";
  await until(async () => (await listed("open")).includes(problem));
  await admin.updatePipeline("line", line("store"));
  await until(async () => (await listed("open")).length === 0);
  assertEquals(await listed("ended"), [
    `${problem} (UNAVAILABLE, no pod has a working service "nowhere")`,
  ]);
});

/** Starts a sidecar. Returns its URL. */
async function startPod(
  stack: AsyncDisposableStack,
  routers: string,
  sidecarId: string,
  ...services: PodService[]
): Promise<string> {
  const grpcAddr = "127.0.0.1:0";
  const sidecar = new Sidecar({ sidecarId, routers, grpcAddr, services });
  return `http://${(await stack.use(sidecar).start()).grpc}`;
}

Deno.test(
  "records wait for a sink whose sidecar passes no calls, and arrive once",
  { sanitizeOps: false, sanitizeResources: false },
  async () => {
    await using setup = await RouterSetup.start();
    await using stack = new AsyncDisposableStack();
    const admin = await setup.admin();
    // The records of these pipelines wait in a sidecar and in a router.
    for (const id of ["pod", "router"]) {
      const { stages: [from, to], edges } = line("store");
      const stages = [{ ...from!, serviceSelector: { serviceName: id } }, to!];
      await admin.createPipeline({ id, enabled: true, stages, edges });
    }
    const stored: number[] = [];
    const local = { address: "127.0.0.1:0", signals: false };
    const store = stack.use(
      await serveSink((record) => void stored.push(numberOf(record)), local),
    );

    // The wire contract lets a sidecar register without traits. It then gets no calls.
    const plain = stack.use(await served(sidecarDataService, {}));
    const coordinator = stack.use(await CoordinatorClient.connect(setup.url));
    await coordinator.register({
      sidecarId: "plain",
      sidecarEndpoint: plain.url,
      heartbeatInterval: { seconds: 60n },
      localServices: [{
        serviceName: "store",
        serviceType: ServiceType.Sink,
        localEndpoint: store.url,
      }],
    });
    const middle = await startPod(
      stack,
      setup.url,
      "middle",
      { name: "pod", type: "source" },
    );
    const inPod = stack.use(await SourceClient.connectToSidecar(middle, "pod"));
    const atRouter = stack.use(await SourceClient.connect(setup.url, "router"));

    let acked = 0;
    const pushes = [
      inPod.push(numbers(3)),
      atRouter.push(numbers(3, 4)),
    ].map((push) => push.then(() => acked++));
    const problem =
      /sink "store" is behind a sidecar, which passes no calls.*sidecar "plain"/;
    const places = { pod: "sidecar middle", router: "router 1" };
    for (const [id, place] of Object.entries(places)) {
      await until(async () => {
        const { stdout } = await ctl(["problems", id, "--router", setup.url]);
        return problem.test(stdout) && stdout.includes(place);
      });
    }
    assertEquals([stored, acked], [[], 0]);

    await startPod(stack, setup.url, "last", {
      name: "store",
      type: "sink",
      url: store.url,
    });
    await Promise.all(pushes);
    assertEquals(stored.toSorted(), [1, 2, 3, 4, 5, 6]);
  },
);
