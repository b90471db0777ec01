/**
 * Goal: the changelog's steps for PENDING, second names and proxies work. Method: each runs on a program as the manual
 * of 0.1.3 describes it. `integration/unknown_outcomes` runs the step `replaces_by`, because it needs a router's clock.
 */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { once } from "node:events";
import { createServer } from "node:http2";
import type { AddressInfo } from "node:net";
import { DeadLetterClient, RegistryClient, ServiceType } from "@conveyor/grpc";
import { WriteStatus } from "../../../proto/messages/sink.ts";
import { sinkService } from "../../../proto/services.ts";
import { chainOf } from "../../fixtures/routers/chains.ts";
import {
  numberOf,
  numbers,
  RouterSetup,
} from "../../fixtures/routers/router_setup.ts";
import { checkService } from "../../fixtures/services/checked.ts";
import { PlainServer } from "../../fixtures/services/plain_services.ts";
import { until } from "../../fixtures/time/until.ts";

const retry = { initial_backoff: "5ms", max_backoff: "20ms" };

async function applySink(setup: RouterSetup, stage: object): Promise<void> {
  const stages = [{ source: "numbers" }, { id: "out", retry, ...stage }];
  await (await setup.admin()).apply(JSON.parse(chainOf("line", stages)));
}

async function untilTrouble(setup: RouterSetup, words: string): Promise<void> {
  const admin = await setup.admin();
  await until(async () => {
    const { status } = (await admin.getPipeline("line"))!;
    return status.stageStatuses.out?.trouble.includes(words) === true;
  });
}

Deno.test("a sink that answered PENDING stores before its answer, and gets large calls by batch.linger", async () => {
  await using setup = await RouterSetup.start();
  const stored: number[][] = [];
  let held: number[] = [];
  let hasStep = false;
  const flush = () => ({ success: stored.push(held.splice(0)) > 0 });
  const sink = new PlainServer().add(sinkService, {
    writeBatch: ({ batch }) => {
      held.push(...batch!.records.map(numberOf));
      if (!hasStep) return { status: WriteStatus.Pending };
      flush();
      return { status: WriteStatus.Success };
    },
    flush,
  });
  const { url } = setup.ownDialed(await sink.listen());
  const check = () => checkService(`${url} --role sink --allow-writes`);
  assertStringIncludes((await check()).wrong.join(), "answers PENDING");
  const batch = { linger: "1m", max_records: 3 };
  await applySink(setup, { sink: { url }, batch });
  const source = await setup.source();
  const pushes = numbers(3).map((record) => source.push([record]));
  await untilTrouble(setup, "answered PENDING");

  [hasStep, held] = [true, []];
  await Promise.all(pushes);
  assertEquals(stored, [[1, 2, 3]]);
  assertEquals((await check()).wrong, []);
});

for (const step of ["url", "own server"]) {
  Deno.test(`a second name gets its records by its ${step}`, async () => {
    await using setup = await RouterSetup.start();
    const stored: string[] = [];
    const serve = (name: string) =>
      setup.sink(name, (it) => void stored.push(`${name} ${numberOf(it)}`));
    const { url } = await serve("archive");
    const registry = setup.own(await RegistryClient.connect(setup.url));
    await registry.register({
      identity: {
        serviceId: "second",
        name: "billing",
        serviceType: ServiceType.Sink,
      },
      endpoint: { host: "127.0.0.1", port: Number(new URL(url).port) },
      heartbeatInterval: { seconds: 1_200n },
    });
    await applySink(setup, { sink: "billing" });
    const pushed = (await setup.source()).push(numbers(1));
    await untilTrouble(setup, "let it register an address of its own");
    assertEquals(stored, []);

    if (step === "url") await applySink(setup, { sink: { url } });
    else await serve("billing");
    await pushed;
    assertEquals(stored, [step === "url" ? "archive 1" : "billing 1"]);
  });
}

Deno.test("on_unavailable makes dead letters at a proxy's error page", async () => {
  const proxy = createServer().on("stream", (call) => {
    call.on("error", () => {}).respond({ ":status": 500 }, { endStream: true });
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  await using _ = {
    [Symbol.asyncDispose]: () => new Promise((done) => proxy.close(done)),
  };
  await using setup = await RouterSetup.start();
  const url = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  await applySink(setup, { sink: { url }, on_unavailable: "dead_letter" });
  await (await setup.source()).push(numbers(2));
  await using letters = await DeadLetterClient.connect(setup.url);
  const all = await Array.fromAsync(letters.list({ pipelineId: "line" }));
  assertEquals(all.length, 2);
});
