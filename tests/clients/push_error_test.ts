/** A push resolves only if its records arrive, and its error leads to their delivery. */
import { assert, assertEquals, assertMatch, assertRejects } from "@std/assert";
import { setImmediate } from "node:timers";
import { pushBatchRecords } from "../../clients/limits.ts";
import { creditWindowRecords } from "../../lib/core/limits.ts";
import { AckStatus, Code, PushError, SourceClient } from "../../mod.ts";
import { line, RouterSetup } from "../fixtures/routers/router_setup.ts";
import { until } from "../fixtures/time/until.ts";

async function shop(setup: RouterSetup) {
  const stored = [];
  await setup.sink("store", ({ text }) => void stored.push(Number(text)));
  const admin = await setup.admin();
  await admin.createPipeline(line("store"));
  return {
    stored,
    pause: () => admin.disablePipeline("line"),
    resume: () => admin.enablePipeline("line"),
  };
}

const refusal = (push: Promise<unknown>) =>
  assertRejects(() => push, PushError);
const range = (length: number) => Array.from({ length }, (_, n) => n);

Deno.test("push() throws during a pause, and the records of its error arrive afterwards", async () => {
  await using setup = await RouterSetup.start();
  const { stored, pause, resume } = await shop(setup);
  const source = await setup.source();
  await pause();
  const error = await refusal(source.push([{ json: 1 }, { json: 2 }]));
  assertEquals(error.code, Code.Unavailable);
  assertMatch(
    error.message,
    /2 of 2 records: no enabled pipeline.*conveyor enable.*"records"/,
  );
  await resume();
  const outcomes = await source.push(error.records);
  assertEquals(stored, [1, 2]);
  const keys = (all) => all.map(({ id }) => id.idempotencyKey);
  assertEquals(keys(outcomes), keys(error.outcomes));
});

Deno.test("a rejected number holds the offset until it is pushed again or given up", async () => {
  await using setup = await RouterSetup.start();
  const { stored, pause, resume } = await shop(setup);
  await using source = await SourceClient.connect(setup.url, "numbers", {
    replays: true,
  });
  const entry = (n) => ({ id: { sequenceNumber: BigInt(n) }, json: n });
  await source.push(entry(1));
  await pause();
  const { records, message } = await refusal(source.pushAll([2, 3].map(entry)));
  assertMatch(message, /giveUp/);
  await resume();
  await source.push(entry(4));
  await source.push(records[0]);
  await source.giveUp([records[1].id]);
  assertEquals(stored, [1, 4, 2]);
  await until(async () => (await source.resumePositions()).get(0) === 5n);
});

for (const connect of ["connect", "connectToSidecar"]) {
  Deno.test(`only the push with the rejected record fails: ${connect}`, async () => {
    await using setup = await RouterSetup.start({
      flow: { bufferBytesMax: 32_768 },
    });
    const { stored } = await shop(setup);
    await using source = await SourceClient[connect](setup.url, "numbers");
    const [, error] = await Promise.all([
      source.push({ json: 1 }),
      refusal(source.push({ text: "2".padEnd(40_000) })),
      source.push({ json: 3 }),
    ]);
    assertEquals([error.code, stored], [Code.FailedPrecondition, [1, 3]]);
  });
}

Deno.test("the error of push() has the outcomes of its settled records too", async () => {
  await using setup = await RouterSetup.start();
  const { stored } = await shop(setup);
  await using source = await SourceClient.connect(setup.url, "numbers", {
    messageBytesMax: 10_000,
  });
  const texts = ["1", "2".padEnd(20_000), "3"];
  const { outcomes, records, summary } = await refusal(
    source.push(texts.map((text) => ({ text }))),
  );
  assertEquals(outcomes.map(({ status }) => status === AckStatus.Rejected), [
    false,
    true,
    false,
  ]);
  assertEquals(
    [records.length, records[0].payload.length, summary.rejected],
    [1, 20_000, 1],
  );
  assertEquals(stored, [1, 3]);
});

Deno.test("pushAll() stops an endless input, and its error says where to go on", async () => {
  await using setup = await RouterSetup.start();
  const { stored, pause, resume } = await shop(setup);
  const source = await setup.source();
  let read = 0;
  let end = 10 * creditWindowRecords;
  async function* endless() {
    while (read < end) {
      if (read === 2 * pushBatchRecords) {
        await until(() => stored.length === read);
        await pause();
      }
      yield { json: read++ };
    }
  }
  let reported = 0;
  const { summary, outcomes, records, rest } = await refusal(
    source.pushAll(endless(), { onOutcome: () => reported++ }),
  );
  assert(read <= creditWindowRecords + 4 * pushBatchRecords, `${read}`);
  const sent = summary.accepted + summary.rejected;
  assertEquals([reported, outcomes.length], [sent, summary.rejected]);
  assertEquals(summary.accepted + records.length, read);
  end = read + 7;
  await resume();
  await source.push(records);
  await source.pushAll(rest);
  assertEquals(stored, range(end));
});

Deno.test("the advice of pushAll() delivers a whole long list, also after a second error", async () => {
  await using setup = await RouterSetup.start();
  const { stored, pause, resume } = await shop(setup);
  const source = await setup.source();
  const all = range(2 * creditWindowRecords + 7);
  await pause();
  const first = await refusal(source.pushAll(all.map((json) => ({ json }))));
  assertMatch(first.message, /input was not read.*"records".*"rest".*pushAll/);
  const second = await refusal(source.pushAll(first.rest));
  await resume();
  await source.push([...first.records, ...second.records]);
  await source.pushAll(second.rest);
  assertEquals(stored, all);
});

Deno.test("the error of pushAll() has the records of a batch that it has not sent", async () => {
  await using setup = await RouterSetup.start();
  const { stored, pause, resume } = await shop(setup);
  const source = await setup.source();
  let read = 0, end = Infinity;
  async function* steady() {
    while (read < end) {
      await new Promise((resolve) => setImmediate(resolve));
      yield { json: read++ };
    }
  }
  await pause();
  const { records, rest } = await refusal(source.pushAll(steady()));
  assertEquals(records.length, read);
  end = read + 3;
  await resume();
  await source.push(records);
  await source.pushAll(rest);
  assertEquals(stored, range(end));
});

for (const way of ["rest", "input"]) {
  Deno.test(`pushAll() throws while its input waits, and its ${way} gives the awaited record`, async () => {
    await using setup = await RouterSetup.start();
    const { stored, pause, resume } = await shop(setup);
    const source = await setup.source();
    const next = Promise.withResolvers();
    async function* slow() {
      yield { json: 1 };
      yield await next.promise;
      yield { json: 3 };
    }
    const input = slow();
    await pause();
    const { records, rest } = await refusal(source.pushAll(input));
    await resume();
    next.resolve({ json: 2 });
    await source.push(records);
    assertEquals(stored, [1]);
    await source.pushAll({ rest, input }[way]);
    assertEquals(stored, [1, 2, 3]);
  });
}
