import { assertEquals, assertRejects } from "@std/assert";
import { ConveyorError } from "../../../../../lib/base/errors.ts";
import { nextTurn, pause } from "../../../../../lib/base/pause.ts";
import { Backlog } from "../../../../../lib/connectors/shared/contract/backlog.ts";
import {
  busyDeliveryRecords,
  deliveredBytesMax,
  Deliveries,
  fullBatchBytes,
} from "../../../../../lib/router/hosting/worker/deliveries.ts";
import { fixedRests } from "../../../../fixtures/drivers/fixed_rests.ts";

const listening = () => new Deliveries(0n, new AbortController().signal);

Deno.test("Deliveries puts requests into one batch, and answers each when its own records are settled", async () => {
  const deliveries = listening();
  const next = deliveries.next();
  const [two, one] = [deliveries.deliver([{}, {}]), deliveries.deliver([{}])];
  const { batch, first } = (await next)!;
  assertEquals(batch.count, 3);
  deliveries.settle(first, [1, 3]);
  assertEquals(await one, []);
  deliveries.settle(first, [0, 1], "too large");
  assertEquals(await two, ["too large"]);
});

Deno.test("Deliveries counts the records that the source has checked", async () => {
  const deliveries = listening();
  const next = deliveries.next();
  void deliveries.deliver([{}, {}], undefined, true);
  void deliveries.deliver([{}]);
  const { batch } = (await next)!;
  assertEquals([batch.jsonLines, batch.count], [2, 3]);
});

Deno.test("Deliveries asks the sender to try again unless every record is settled", async () => {
  const deliveries = listening();
  const next = deliveries.next();
  const answer = deliveries.deliver([{}, {}]);
  deliveries.settle((await next)!.first, [0, 1]);
  deliveries.close();
  await assertRejects(() => answer, ConveyorError, "again later");
  await assertRejects(
    () => deliveries.deliver([{}]),
    ConveyorError,
    "again later",
  );
  assertEquals(await deliveries.next(), undefined);
});

Deno.test("Deliveries refuses records while too many bytes are unsettled", async () => {
  const deliveries = listening();
  for (let round = 0; round < 2; round++) {
    const next = deliveries.next();
    const large = deliveries.deliver([{
      payload: new Uint8Array(deliveredBytesMax),
    }]);
    await assertRejects(
      () => deliveries.deliver([{}]),
      ConveyorError,
      "Too many records",
    );
    deliveries.settle((await next)!.first, [0, 1]);
    assertEquals(await large, []);
  }
});

Deno.test("Deliveries reports a wait at its bound, and again after an ack that makes no room", async () => {
  const deliveries = listening(), waits: number[] = [];
  deliveries.onWait = (acks) => waits.push(acks);
  const payload = new Uint8Array(deliveredBytesMax);
  const answer = deliveries.deliver([{}, { payload }]);
  const { first } = (await deliveries.next())!;
  const next = deliveries.next();
  for (const at of [0, 1]) {
    deliveries.settle(first, [at, at + 1]);
    await nextTurn();
  }
  deliveries.close();
  assertEquals([waits, await answer, await next], [[2, 1], [], undefined]);
});

Deno.test("Deliveries sends the requests of a busy source too, and leaves no timer", async () => {
  const deliveries = listening();
  const answers: Promise<unknown>[] = [];
  for (const count of [busyDeliveryRecords, 1]) {
    const next = deliveries.next();
    answers.push(deliveries.deliver(Array(count).fill({})));
    assertEquals((await next)!.batch.count, count);
  }
  answers.push(deliveries.deliver([{}]));
  deliveries.close();
  const ends = await Promise.allSettled(answers);
  assertEquals(
    new Set(ends.map(({ status }) => status)),
    new Set(["rejected"]),
  );
});

Deno.test("Deliveries counts requests until the flow has them, and refuses more than its backlog takes", async () => {
  const backlog = new Backlog({ bytesMax: 5_000_000 });
  const deliveries = new Deliveries(0n, new AbortController().signal, backlog);
  const send = () => deliveries.deliver([{ payload: new Uint8Array(1e6) }]);
  const answers = Promise.allSettled([send(), send(), send()]);
  await assertRejects(send, ConveyorError, "Too many records");
  const { first } = (await deliveries.next())!;
  assertEquals((await deliveries.next())!.first, first + 1n);
  assertEquals(Math.round(backlog.bytes / 1e6), 2);
  deliveries.close();
  await answers;
  assertEquals(backlog.bytes, 0);
});

Deno.test("Deliveries rests until a batch is full, or the read stops", async () => {
  using rests = fixedRests(3_600_000);
  const stop = new AbortController();
  const deliveries = new Deliveries(0n, stop.signal);
  deliveries.collect(true);
  void deliveries.deliver([{}, {}]);
  await deliveries.next();
  const collected = deliveries.next();
  void deliveries.deliver([{}]);
  await nextTurn();
  await nextTurn();
  void deliveries.deliver([{ payload: new Uint8Array(fullBatchBytes) }]);
  assertEquals((await collected)!.batch.count, 2);
  void deliveries.deliver([{}]);
  await deliveries.next();
  assertEquals(rests.after, [1, 3]);
  const last = deliveries.next();
  stop.abort();
  assertEquals(await last, undefined);
});

Deno.test("Deliveries tells the pace whether requests came only after answers", async () => {
  using rests = fixedRests(0);
  const deliveries = listening();
  deliveries.collect(true);
  const send = async () => {
    await pause(20);
    void deliveries.deliver([{}]);
    return (await deliveries.next())!.first;
  };
  deliveries.settle(await send(), [0, 1]);
  await send();
  await send();
  assertEquals(rests.together, [true, true, false]);
});
