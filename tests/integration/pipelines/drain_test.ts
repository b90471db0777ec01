/**
 * Goal: after `disable --drain` returns, no record of the pipeline reaches its sink, whichever router got
 * the call. Before a pipeline is deleted, an operator sees where its records are. Method: three routers in
 * this process, and a sink that writes when the test says so.
 */
import { assert, assertEquals } from "@std/assert";
import { AdminClient, Code, SourceClient } from "@conveyor/grpc";
import { serveSink } from "@conveyor/grpc/connector";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { ctl } from "../../fixtures/process/ctl.ts";
import {
  line,
  numbers,
  RouterSetup,
} from "../../fixtures/routers/router_setup.ts";
import { RoutersInProcess } from "../../fixtures/routers/routers_in_process.ts";
import { until } from "../../fixtures/time/until.ts";

Deno.test("a drain through any router waits for the records of the pipeline in all routers", async () => {
  await using routers = await RoutersInProcess.start();
  const [first, second, third] = routers.urls;
  const gate = Promise.withResolvers<void>();
  let called = false;
  let written = 0;
  await using _sink = await serveSink(async () => {
    called = true;
    await gate.promise;
    written++;
  }, {
    address: "127.0.0.1:0",
    signals: false,
    register: {
      router: first!,
      service: { serviceId: "store-1", name: "store" },
    },
  });
  await using admin = await AdminClient.connect(third!);
  await admin.createPipeline(line("store"));
  await using source = await SourceClient.connect(second!, "numbers");
  const pushed = source.push(numbers(10));
  await until(() => called);

  const late = await ctl([
    ...["disable", "line", "--drain", "--timeout-ms", "1500"],
    ...["--router", third!],
  ]);
  assertEquals([late.code, late.stdout], [69, ""], late.stderr);
  const where = `router 2 at ${new URL(second!).host}: 10 records in flight`;
  assert(late.stderr.includes(where), late.stderr);
  assert(late.stderr.includes("is disabled"), late.stderr);

  await rejection(
    admin.disablePipeline("line", true, { timeoutMs: 500 }),
    Code.DeadlineExceeded,
  );
  const error = await rejection(
    admin.deletePipeline("line"),
    Code.FailedPrecondition,
  );
  assert(error.message.includes("10 at router 2"), error.message);

  const draining = admin.drainPipeline("line", { timeoutMs: 30_000 });
  gate.resolve();
  assertEquals(await draining, []);
  assertEquals(written, 10);
  await pushed;
  await admin.deletePipeline("line");
});

Deno.test("a drain does not wait for a partial batch to fill", async () => {
  await using setup = await RouterSetup.start();
  await setup.sink("store", () => {});
  const admin = await setup.admin();
  const patient = line("store");
  const batch = { maxRecords: 1_000, linger: { seconds: 60n, nanos: 0 } };
  await admin.createPipeline({
    ...patient,
    stages: patient.stages.map((stage) => ({ ...stage, batch })),
  });
  const pushed = (await setup.source()).push(numbers(1));
  await until(async () => {
    const { status } = (await admin.getPipeline("line"))!;
    return status.stageStatuses["store"]?.recordsBuffered === 1n;
  });
  assertEquals(await admin.drainPipeline("line"), []);
  await pushed;
});
