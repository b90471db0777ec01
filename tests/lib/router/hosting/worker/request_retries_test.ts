import { assertEquals, assertRejects } from "@std/assert";
import { Code, ConveyorError } from "../../../../../lib/base/errors.ts";
import { Deliveries } from "../../../../../lib/router/hosting/worker/deliveries.ts";
import { RequestRetries } from "../../../../../lib/router/hosting/worker/request_retries.ts";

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

/** An attempt of one request, whose sender can leave. */
function attempt(identity = "order") {
  const calls: (() => void)[] = [];
  return {
    identity,
    onLeft: (left: () => void) => void calls.push(left),
    leave: () => calls.forEach((left) => left()),
  };
}

const gone = { identity: "order", onLeft: (left: () => void) => left() };

Deno.test("a settled request is remembered only if the sender of its latest attempt has left", async () => {
  const isRemembered = async (...leaving: number[]) => {
    const retries = new RequestRetries();
    const attempts = [attempt(), attempt(), attempt()];
    const open = retries.begin(attempts[0]!);
    const answers = attempts.slice(1).map((it) => retries.join(it));
    for (const at of leaving) attempts[at]!.leave();
    retries.settle(open, []);
    assertEquals(
      (await Promise.allSettled(answers)).map((it) => it.status === "rejected"),
      [1, 2].map((at) => leaving.includes(at)),
    );
    return retries.fetchSettled(attempt());
  };
  assertEquals(await isRemembered(0, 1), false);
  assertEquals(await isRemembered(2), true);
});

Deno.test("a retry gets the reasons of the first attempt, and ends the need to remember it", async () => {
  for (const reasons of [[], ["too large"]]) {
    const retries = new RequestRetries();
    const open = retries.begin(gone), retry = attempt();
    const answer = retries.join(retry);
    retries.settle(open, reasons);
    assertEquals(await answer, reasons);
    assertEquals(retries.fetchSettled(attempt()), false);
    assertEquals(retries.join(attempt()), undefined);
  }
});

Deno.test("a settled request is remembered until a sender has had the answer", () => {
  const retries = new RequestRetries();
  retries.settle(retries.begin(gone), []);
  const later = [attempt("other"), gone, attempt(), attempt()];
  assertEquals(
    later.map((it) => retries.fetchSettled(it)),
    [false, true, true, false],
  );
});

Deno.test("a request with a rejected record is not remembered", () => {
  const retries = new RequestRetries();
  retries.settle(retries.begin(gone), ["too large"]);
  assertEquals(retries.fetchSettled(attempt()), false);
});

Deno.test("a refusal fails the retries that wait, and the request is remembered when it is settled", async () => {
  const retries = new RequestRetries();
  const open = retries.begin(attempt()), answer = retries.join(attempt())!;
  retries.refuse(open, new ConveyorError(Code.Unavailable, "It is full"));
  await assertRejects(() => answer, ConveyorError, "It is full");
  retries.settle(open, []);
  assertEquals(retries.fetchSettled(attempt()), true);
});

Deno.test("a refused sender that leaves does not end the wait of a later retry", async () => {
  const retries = new RequestRetries();
  const open = retries.begin(attempt()), refused = attempt();
  const refusal = retries.join(refused)!;
  retries.refuse(open, new ConveyorError(Code.Unavailable, "It is full"));
  await assertRejects(() => refusal);
  const answer = retries.join(attempt());
  refused.leave();
  retries.settle(open, []);
  assertEquals(await answer, []);
});

Deno.test("after a reset, no request is the retry of an earlier one", async () => {
  const retries = new RequestRetries();
  retries.settle(retries.begin({ ...gone, identity: "settled" }), []);
  const before = retries.begin(gone);
  retries.forgetAll();
  assertEquals(retries.fetchSettled(attempt("settled")), false);
  assertEquals(retries.join(attempt()), undefined);

  const after = retries.begin(attempt());
  retries.settle(before, []);
  assertEquals(retries.fetchSettled(attempt()), false);
  const answer = retries.join(attempt());
  retries.settle(after, []);
  assertEquals(await answer, []);
});
