/**
 * Goal: the source and the operator of a sidecar learn why records are not settled. Method: a router and a
 * sidecar in this process, and pipelines that cannot do their work.
 */
import { assertEquals } from "@std/assert";
import { Sidecar, SourceClient } from "@conveyor/grpc";
import { serveSink } from "@conveyor/grpc/connector";
import {
  line,
  lineAs,
  numbers,
  RouterSetup,
} from "../fixtures/routers/router_setup.ts";
import { until } from "../fixtures/time/until.ts";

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
