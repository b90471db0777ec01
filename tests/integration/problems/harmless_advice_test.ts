/**
 * Goal: advice ends the trouble, and harms no other branch or reader. Method: each row of the table provokes its
 * advice on a real router, follows it, and sends more orders. Then the test reads all sinks.
 */
import { assertEquals } from "@std/assert";
import { SharedOrders } from "../../fixtures/advice/shared_orders.ts";
import {
  adviceTexts,
  orderCount,
  type Trial,
  trials,
} from "../../fixtures/advice/trials.ts";
import { until } from "../../fixtures/time/until.ts";

async function nextSteps({ admin }: SharedOrders): Promise<string[]> {
  return (await admin.problems()).open.map(({ advice }) => advice);
}

async function shownAdvice(
  orders: SharedOrders,
  { of, words, shown = nextSteps }: Trial,
): Promise<string> {
  const text = adviceTexts[of].replaceAll("PIPELINE", "shop");
  let found: string | undefined;
  await until(async () => {
    found = (await shown(orders)).find((it) =>
      it.includes(text) && it.includes(words)
    );
    return found !== undefined;
  });
  return found!;
}

function sorted(numbers: Iterable<number>): number[] {
  return [...numbers].sort((a, b) => a - b);
}

for (const trial of trials) {
  Deno.test(`the advice "${trial.words}" of ${trial.of} ends the trouble, and does no harm`, async () => {
    await using orders = await SharedOrders.start();
    const { got, sent } = orders;
    if (trial.work) orders.work = trial.work;
    await orders.edit(trial);
    if (trial.provoke) await trial.provoke(orders);
    else orders.push(orderCount);
    await until(() => got.mail.length >= sent.length);

    const advice = await shownAdvice(orders, trial);
    await trial.follow(orders, advice);
    await orders.acked();
    orders.push(orderCount);
    await orders.acked();

    assertEquals(sorted(got.ledger), sent.filter((n) => !trial.lacks?.(n)));
    assertEquals(sorted(got.audit), sent);
    assertEquals(sorted(got.mail), sent);
    await until(async () => (await nextSteps(orders)).length === 0);
  });
}
