/**
 * Goal: a sidecar runs the stages of a pipeline beside the services of its pod, and acks the records that
 * the sinks have. Method: a router in this process, pods of real processes, and a source that speaks the
 * data plane.
 */
import { assertEquals } from "@std/assert";
import {
  Code,
  ConveyorError,
  DeadLetterClient,
  Sidecar,
  SourceClient,
} from "@conveyor/grpc";
import { serveSink, serveTransform } from "@conveyor/grpc/connector";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { neighbouringPorts } from "../../fixtures/process/free_ports.ts";
import {
  line,
  numberOf,
  numbers,
  RouterSetup,
} from "../../fixtures/routers/router_setup.ts";
import { untilPlaced } from "../../fixtures/sidecars/placements.ts";
import { Pod } from "../../fixtures/sidecars/pod.ts";
import { until } from "../../fixtures/time/until.ts";

/** No leak checks: grpc-js may still be dialling a service that is gone. */
function test(name: string, fn: () => Promise<void>): void {
  Deno.test({ name, sanitizeOps: false, sanitizeResources: false, fn });
}

/** The lines of a file. */
async function linesOf(file: string): Promise<string[]> {
  return (await Deno.readTextFile(file)).trimEnd().split("\n");
}

Deno.test("a sidecar runs the stages of its pod, and acks the records that the sink has", async () => {
  await using setup = await RouterSetup.start();
  const file = `${setup.dataDir}/sink.txt`;
  const admin = await setup.admin();
  await admin.createPipeline(line("clean", "enrich", "store"));
  await using pod = new Pod({
    name: "pod-1",
    routers: [setup.url],
    transforms: ["clean", "enrich"],
    sinks: { store: file },
  });
  await pod.start();
  await using source = await SourceClient.connectToSidecar(
    [pod.url],
    "numbers",
    { replays: true },
  );
  await source.push(numbers(2_000));
  assertEquals(source.refusal, undefined);
  const lines = await linesOf(file);
  assertEquals(lines.length, 2_000);
  assertEquals(lines[0], "1 clean enrich");
  // The offset is committed to the cluster, so that the source can resume there.
  await until(async () => (await source.resumePositions()).get(0) === 2_001n);
  await using again = await SourceClient.connectToSidecar(pod.url, "numbers", {
    replays: true,
  });
  await again.push(numbers(2_000));
  assertEquals((await linesOf(file)).length, 2_000);
});

test("a sidecar finds the services of its pod by reflection, also after they restart", async () => {
  await using setup = await RouterSetup.start();
  const admin = await setup.admin();
  await admin.createPipeline(line("clean", "store"));
  const [startPort, endPort] = neighbouringPorts();
  const stored = new Set<number>();
  const serveStore = () =>
    serveSink((record) => void stored.add(numberOf(record)), {
      address: `127.0.0.1:${endPort}`,
      id: "store",
      signals: false,
    });
  await using _clean = await serveTransform((record) => record, {
    address: `127.0.0.1:${startPort}`,
    id: "clean",
    signals: false,
  });
  await using sidecar = new Sidecar({
    sidecarId: "pod-1",
    routers: setup.url,
    grpcAddr: "127.0.0.1:0",
    discovery: { startPort, endPort },
    settings: { heartbeatIntervalMs: 400 },
  });
  await using source = await SourceClient.connectToSidecar(
    `http://${(await sidecar.start()).grpc}`,
    "numbers",
  );
  const first = source.push(numbers(100));
  const store = await serveStore();
  await first;
  assertEquals(stored.size, 100);
  await store.close();
  await untilPlaced(setup.url, "pod-1", "store", false);
  const second = source.push(numbers(100, 101));
  await using _again = await serveStore();
  await second;
  assertEquals(stored.size, 200);
});

Deno.test("a record that fails in a sidecar is acked once the cluster stores its dead letter", async () => {
  await using setup = await RouterSetup.start();
  const admin = await setup.admin();
  await admin.createPipeline(line("picky", "store"));
  const stored: number[] = [];
  const picky = setup.own(
    await serveTransform((record) => {
      if (numberOf(record) % 10 > 0) return record;
      throw new ConveyorError(Code.InvalidArgument, "it ends with a 0");
    }, { address: "127.0.0.1:0", signals: false }),
  );
  const store = setup.own(
    await serveSink((record) => void stored.push(numberOf(record)), {
      address: "127.0.0.1:0",
      signals: false,
    }),
  );
  await using sidecar = new Sidecar({
    sidecarId: "pod-1",
    routers: setup.url,
    grpcAddr: "127.0.0.1:0",
    services: [
      { name: "picky", type: "transform", url: `http://${picky.address}` },
      { name: "store", type: "sink", url: `http://${store.address}` },
    ],
  });
  await using source = await SourceClient.connectToSidecar(
    `http://${(await sidecar.start()).grpc}`,
    "numbers",
  );
  await source.push(numbers(100));
  assertEquals(stored.length, 90);
  await using client = await DeadLetterClient.connect(setup.url);
  const letters = await Array.fromAsync(client.list({ pipelineId: "line" }));
  assertEquals(letters.length, 10);
  const [first] = letters;
  assertEquals(
    [first?.stageId, first?.errorCode, first?.record?.id?.sequenceNumber],
    ["picky", "INVALID_ARGUMENT", 10n],
  );
  const error = await rejection(
    client.keep([{ pipelineId: "line", stageId: "picky" }]),
    Code.InvalidArgument,
  );
  assertEquals(error.details[0]?.field, "letters.record");
});

Deno.test("a router serves the data plane to sources that speak nothing else", async () => {
  await using setup = await RouterSetup.start();
  const stored = await setup.store();
  const admin = await setup.admin();
  await admin.createPipeline(line("store"));
  await using source = await SourceClient.connectToSidecar(
    setup.url,
    "numbers",
    {
      pipelineId: "line",
    },
  );
  await source.push(numbers(100));
  assertEquals(stored.length, 100);
});
