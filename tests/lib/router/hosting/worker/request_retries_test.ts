import { assertEquals, assertRejects } from "@std/assert";
import { Deliveries } from "../../../../../lib/router/hosting/worker/deliveries.ts";

Deno.test("Deliveries takes the records of a request once, if its sender leaves and retries", async () => {
  const stop = new AbortController();
  const deliveries = new Deliveries(0n, stop.signal);
  const send = (identity: string, hasLeft = false) =>
    deliveries.deliver([{ payload: Uint8Array.of(1) }], {
      identity,
      onLeft: (left) => hasLeft && left(),
    });
  const answers = [send("left", true), send("waits"), send("waits"), send("b")];
  await assertRejects(() => send("waits", true));
  const { batch, first } = (await deliveries.next())!;
  assertEquals(batch.count, 3);
  deliveries.settle(first, [0, 3]);
  await Promise.all(answers);

  const later = [send("left"), send("b")];
  assertEquals((await deliveries.next())!.batch.count, 1);
  later.push(send("b"));
  deliveries.close();
  const ends = (await Promise.allSettled(later)).map(({ status }) => status);
  assertEquals(ends, ["fulfilled", "rejected", "rejected"]);
});

Deno.test("after an edit, Deliveries takes a request again if some of its records were settled", async () => {
  const deliveries = new Deliveries(0n, new AbortController().signal);
  const records = [
    { payload: Uint8Array.of(1) },
    { payload: Uint8Array.of(2) },
  ];
  const send = (identity: string) =>
    deliveries.deliver(records, { identity, onLeft: () => {} });
  const answers = [send("partly"), send("waits")];
  const { first } = (await deliveries.next())!;
  deliveries.settle(first, [0, 1]);
  deliveries.retries.forgetSettled();
  answers.push(send("partly"), send("waits"));
  assertEquals((await deliveries.next())!.batch.count, 2);
  deliveries.settle(first, [1, 6]);
  await Promise.all(answers);
  deliveries.close();
});
