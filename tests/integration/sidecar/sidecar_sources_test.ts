/**
 * Goal: the sources of a pod can use every pipeline, and producers and commands work at a sidecar as at a router.
 * Method: a router and a sidecar in this process. Each test checks what the sink has got.
 */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import {
  AckStatus,
  AdminClient,
  Code,
  type PodService,
  Sidecar,
  type SidecarSettings,
  SourceClient,
} from "@conveyor/grpc";
import { serveSink, serveSource } from "@conveyor/grpc/connector";
import { TailClient } from "../../../clients/tail_client.ts";
import { pause } from "../../../lib/base/pause.ts";
import { Channel } from "../../../lib/core/net/channel.ts";
import { onlyItem } from "../../../lib/core/net/only_item.ts";
import { sidecarDataService } from "../../../proto/services.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { tokenOf, tokensFor } from "../../fixtures/net/role_tokens.ts";
import {
  line,
  lineAs,
  numberOf,
  numbers,
  RouterSetup,
} from "../../fixtures/routers/router_setup.ts";
import { eventCaller } from "../../fixtures/services/event_caller.ts";
import { until } from "../../fixtures/time/until.ts";
import { outcomesIn } from "../../../clients/push_error.ts";

const served = { address: "127.0.0.1:0", signals: false };
const pushing: PodService = { name: "numbers", type: "source" };
const upTo = (length: number) => Array.from({ length }, (_, at) => at + 1);
const protocols = {
  SourceRouter: (url: string) => SourceClient.connect(url, "numbers"),
  SidecarDataPlane: (url: string) =>
    SourceClient.connectToSidecar(url, "numbers"),
};

/** Starts a pod with a source and the sink "store", which takes `callMs` for a call, and holds records until its flush. */
async function podOf(
  setup: RouterSetup,
  { source = pushing, callMs = 0, settings = {} as SidecarSettings } = {},
) {
  const stored: number[] = [];
  const held: number[] = [];
  const store = setup.own(
    await serveSink({
      writeBatch: async (records) => {
        held.push(...records.map(numberOf));
        await pause(callMs);
      },
      flush: () => void stored.push(...held.splice(0)),
    }, served),
  );
  const sidecar = setup.own(
    new Sidecar({
      sidecarId: "pod",
      routers: setup.url,
      grpcAddr: "127.0.0.1:0",
      services: [source, {
        name: "store",
        type: "sink",
        url: `http://${store.address}`,
      }],
      settings: { heartbeatIntervalMs: 400, ...settings },
    }),
  );
  return { sidecar, stored, url: `http://${(await sidecar.start()).grpc}` };
}

/** The line to "store" in calls of ten records. With `negates`, a function changes the sign of each number. */
function lineOf(negates = false) {
  const { stages, ...rest } = negates ? line("negate", "store") : line("store");
  const code =
    "export default (record) => ({ ...record, text: `-${record.text}` });";
  return {
    ...rest,
    stages: stages.map((stage) =>
      stage.id === "negate"
        ? { id: stage.id, function: { code } }
        : stage.id === "store"
        ? { ...stage, batch: { maxRecords: 10 } }
        : stage
    ),
  };
}

/** How many records have entered the flow of the sidecar. */
async function takenInPod(admin: AdminClient): Promise<bigint> {
  const found = await admin.getPipeline("line", { includeSidecars: true });
  return found?.status.sidecarStatuses.numbers?.recordsProcessed ?? 0n;
}

/** Adds the function and removes it again, while records flow. Resolves when the pod has its source back. */
async function moveAndBack(admin: AdminClient, stored: readonly number[]) {
  await until(() => stored.length > 0);
  await admin.updatePipeline("line", lineOf(true));
  await until(() => stored.at(-1)! < 0);
  const taken = await takenInPod(admin);
  await admin.updatePipeline("line", lineOf());
  await until(() => stored.at(-1)! > 0);
  // The router runs the new version before the sidecar learns of it.
  await until(async () => await takenInPod(admin) > taken);
}

for (const [name, connect] of Object.entries(protocols)) {
  Deno.test(`a producer of ${name} follows its pipeline to a router and back, in order and without repeats`, async () => {
    await using setup = await RouterSetup.start();
    const admin = await setup.admin();
    await admin.createPipeline(lineOf());
    const { url, stored } = await podOf(setup, { callMs: 5 });
    await using source = await connect(url);
    let count = 0, isOver = false;
    const pushed = (async () => {
      for (; !isOver; count += 50) await source.push(numbers(50, count + 1));
    })();
    await moveAndBack(admin, stored);
    isOver = true;
    await pushed;
    const [again] = await source.push(numbers(1, count));
    assertEquals(again!.status, AckStatus.Duplicate);
    await setup.router.close();
    await source.push([{ text: `${count + 1}` }]);
    assertEquals(stored.map(Math.abs), upTo(count + 1));
    await setup.boot(new URL(setup.url).host);
  });

  Deno.test(`waiting records of ${name} reach a service that registers later, also across a restart of the router`, async () => {
    await using setup = await RouterSetup.start({
      flow: { creditWindowRecords: 40 },
    });
    await (await setup.admin()).createPipeline(line("late"));
    const { url } = await podOf(setup);
    await using source = await connect(url);
    const pushed = source.push(numbers(300));
    await until(async () => await takenInPod(await setup.admin()) > 0n);
    const stored: number[] = [];
    await setup.sink("late", (record) => void stored.push(numberOf(record)));
    await pushed;
    await setup.router.close();
    const later = source.push(numbers(100, 301));
    await setup.boot(new URL(setup.url).host);
    await later;
    assertEquals(stored, upTo(400));
    assertEquals(await source.resumePositions(), new Map([[0, 401n]]));
  });
}

Deno.test("a pulled source follows its pipeline to a router and back, in order and without repeats", async () => {
  await using setup = await RouterSetup.start();
  const admin = await setup.admin();
  await admin.createPipeline(lineOf());
  const { address } = setup.own(
    await serveSource(async function* ({ sourceId, positions, signal }) {
      for (let next = Number(positions.get(0) ?? 1n); !signal.aborted; next++) {
        const { id, payload } = numbers(1, next)[0]!;
        yield { id: { ...id, sourceId }, payload };
        await pause(2, signal);
      }
    }, served),
  );
  const source = { ...pushing, url: `http://${address}` };
  const { sidecar, stored } = await podOf(setup, { source, callMs: 5 });
  await moveAndBack(admin, stored);
  await sidecar.close();
  assertEquals(stored.map(Math.abs), upTo(stored.length));
});

Deno.test("an open stream reaches a new pipeline at once, although the pod does not list its source", async () => {
  await using setup = await RouterSetup.start();
  const { url } = await podOf(setup, { source: { ...pushing, name: "other" } });
  const stored: number[] = [];
  await setup.sink("far", (record) => void stored.push(numberOf(record)));
  await using source = await protocols.SourceRouter(url);
  assertEquals(
    (await source.push(numbers(1)).catch(outcomesIn))[0]!.status,
    AckStatus.Rejected,
  );
  await (await setup.admin()).createPipeline(line("far"));
  await source.push(numbers(2));
  assertEquals(stored, [1, 2]);
});

Deno.test("commands work at a sidecar, and a tail shows the records of its flow", async () => {
  await using setup = await RouterSetup.start();
  await (await setup.admin()).createPipeline(lineOf());
  const { url } = await podOf(setup);
  await using admin = await AdminClient.connect(url);
  await rejection(admin.createPipeline(lineOf()), Code.FailedPrecondition);
  await using tails = await TailClient.connect(url);
  await using source = await protocols.SourceRouter(url);
  for await (
    const { sidecarId, records } of tails.tail({
      pipelineId: "line",
      stageId: "store",
    })
  ) {
    await source.push(numbers(1));
    if (records.length === 0) continue;
    assertEquals([sidecarId, numberOf(records[0]!.record!)], ["pod", 1]);
    break;
  }
});

Deno.test("Push follows its pipeline to a router and back, and then needs no router", async () => {
  await using setup = await RouterSetup.start();
  const admin = await setup.admin();
  await admin.createPipeline(lineOf());
  const { url, stored } = await podOf(setup, { callMs: 5 });
  await using caller = await eventCaller(url);
  let count = 0;
  let isOver = false;
  const pushed = (async () => {
    while (!isOver) await caller.push(++count);
  })();
  await moveAndBack(admin, stored);
  isOver = true;
  await pushed;
  await setup.router.close();
  await caller.push(++count);
  assertEquals(stored.map(Math.abs), upTo(count));
  await setup.boot(new URL(setup.url).host);
});

Deno.test("a passed Push whose deadline ends leaves the router's queue", async () => {
  await using setup = await RouterSetup.start({
    flow: { creditWindowRecords: 1 },
  });
  const stored: number[] = [];
  const sinkIsBack = Promise.withResolvers<void>();
  await setup.sink("slow", (record) => {
    stored.push(numberOf(record));
    return sinkIsBack.promise;
  });
  await (await setup.admin()).createPipeline(line("slow"));
  const { url } = await podOf(setup, { source: { ...pushing, name: "other" } });
  await using caller = await eventCaller(url);
  const first = caller.push(1);
  await until(() => stored.length > 0);
  await Promise.all(
    upTo(50).map(() => rejection(caller.push(0, 200), Code.DeadlineExceeded)),
  );
  // A call without events is answered at once, and it travels behind the cancellations.
  await caller.push([]);
  sinkIsBack.resolve();
  await Promise.all([first, caller.push(2)]);
  assertEquals(stored, [1, 2]);
});

Deno.test("a caller does not gain the rights of a sidecar that checks no tokens", async () => {
  const nodeToken = tokenOf("node");
  await using setup = await RouterSetup.start({
    access: { tokens: tokensFor(), nodeToken },
  });
  const { url, stored } = await podOf(setup, {
    settings: { access: { nodeToken } },
  });
  await using operator = await AdminClient.connect(url, {
    bearerToken: tokenOf("operator"),
  });
  await operator.createPipeline(lineOf(true));
  await using nobody = await AdminClient.connect(url);
  const { message } = await rejection(
    nobody.getPipeline("line"),
    Code.PermissionDenied,
  );
  assertStringIncludes(message, "it has no token");
  for (const connect of Object.values(protocols)) {
    await using stranger = await connect(url);
    await rejection(stranger.push(numbers(1)), Code.PermissionDenied);
  }
  await using source = await SourceClient.connectToSidecar(url, "numbers", {
    bearerToken: tokenOf("source"),
  });
  await source.push(numbers(1, 2));
  for (const at of [url, setup.url]) {
    await using stranger = await eventCaller(at);
    await rejection(stranger.push(3), Code.PermissionDenied);
    await using viewer = await eventCaller(at, tokenOf("viewer"));
    await rejection(viewer.push(3), Code.PermissionDenied);
    await using caller = await eventCaller(at, tokenOf("source"));
    await caller.push(4);
  }
  assertEquals(stored, [-2, -4, -4]);
});

Deno.test("a producer without a token may try again while its pipeline only lacks an assignment", async () => {
  const nodeToken = tokenOf("node");
  await using setup = await RouterSetup.start({
    access: { tokens: tokensFor(), nodeToken },
  });
  const { url } = await podOf(setup, {
    source: { ...pushing, name: "other" },
    settings: { access: { nodeToken } },
  });
  await using operator = await AdminClient.connect(url, {
    bearerToken: tokenOf("operator"),
  });
  await operator.createPipeline(line("late"));
  const channel = await Channel.connect(url);
  setup.own({ [Symbol.asyncDispose]: () => channel.close() });
  const answers = channel.stream(
    sidecarDataService.methods.pushRecords,
    onlyItem({ init: { sourceId: "numbers" } }),
  );
  const { message } = await rejection(
    Array.fromAsync(answers),
    Code.Unavailable,
  );
  assertStringIncludes(message, "not assigned to this sidecar yet");
});

Deno.test("a producer learns why its records wait at a router", async () => {
  await using setup = await RouterSetup.start();
  const { url } = await podOf(setup, { source: { ...pushing, name: "other" } });
  await (await setup.admin()).createPipeline(line("late"));
  await using source = await protocols.SidecarDataPlane(url);
  const pushed = source.push(numbers(1));
  await until(() => Boolean(source.refusal?.includes('at stage "late"')));
  await setup.sink("late", () => {});
  await pushed;
});

Deno.test("a stopping sidecar waits for a producer that connects only at its end, and leaves after it", async () => {
  await using setup = await RouterSetup.start();
  await (await setup.admin()).createPipeline(lineOf());
  const { url, sidecar, stored } = await podOf(setup, {
    settings: { producerWaitMs: 3_600_000 },
  });
  const closed = sidecar.close();
  for (const [at, connect] of Object.values(protocols).entries()) {
    await using source = await connect(url);
    await source.push([{ text: `${at + 1}` }]);
  }
  await closed;
  assertEquals(stored, [1, 2]);
});

Deno.test("a planned stop repeats nothing under a backlog that outlasts the drain", async () => {
  await using setup = await RouterSetup.start();
  await (await setup.admin()).createPipeline(lineOf());
  const first = await podOf(setup, {
    callMs: 70,
    settings: { drainTimeoutMs: 1_000 },
  });
  const replaying = (url: string) =>
    SourceClient.connectToSidecar(url, "numbers", { replays: true });
  const source = await replaying(first.url);
  const pushed = source.push(numbers(700)).catch(() => {});
  await until(() => first.stored.length > 0);
  await first.sidecar.close();
  await Promise.all([source.close(), pushed]);
  assert(first.stored.length < 700);
  const second = await podOf(setup);
  await using next = await replaying(second.url);
  await next.push(numbers(700));
  assertEquals([...first.stored, ...second.stored], upTo(700));
});

Deno.test("a planned stop finishes records that another stage has got, also after the usual time of a drain", async () => {
  const stopWith = async (pipelines: readonly ReturnType<typeof lineOf>[]) => {
    await using setup = await RouterSetup.start();
    const admin = await setup.admin();
    for (const each of pipelines) await admin.createPipeline(each);
    const { url, sidecar, stored } = await podOf(setup, { callMs: 200 });
    await using source = await protocols.SidecarDataPlane(url);
    const stop = async () => {
      await until(() => stored.length > 0);
      await sidecar.close();
      assertEquals(stored.length, 700 * pipelines.length);
    };
    // An open producer would dial the stopped pod, and grpc-js keeps the timer of a dial that a close cuts off.
    const pushed = source.push(numbers(700)).finally(() => source.close());
    const [outcomes] = await Promise.all([pushed, stop()]);
    assertEquals(outcomes.length, 700);
  };
  await Promise.all([
    stopWith([lineOf(true)]),
    stopWith([lineOf(), lineAs("fast", "store")]),
  ]);
});
