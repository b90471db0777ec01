import {
  assertDoes,
  book,
  condition,
  credit,
  debit,
  diamond,
  graph,
  orders,
  pulled,
  when,
} from "../../../fixtures/state/checked_plans.ts";

Deno.test("two paths change a producer's key if a record can take both", async () => {
  await assertDoes("marks", diamond());
  await assertDoes("marks", diamond({ book: pulled }));
  await assertDoes("nothing", diamond(), diamond());
  await assertDoes("nothing", diamond({ book: { ...book, own_keys: false } }));
  await assertDoes("marks", diamond({ book: { sink: "p/book" } }));
  const parts = { orders, debit, credit, book };
  const ends = ["debit -> book", "credit -> book"];
  await assertDoes(
    "marks",
    graph(parts, ["orders -> debit", when("orders", "credit"), ...ends]),
  );
  await assertDoes(
    "marks",
    graph(parts, [when("orders", "debit"), "debit -> credit", ...ends]),
  );
  const dedupe = { key: "json.id", within: "1h" };
  await assertDoes("marks", diamond({ credit: { dedupe } }));
});

Deno.test("the paths of two rules never collide, and those of one rule do", async () => {
  const ruled = (...target_stages: string[]) => {
    const routing_rules = [
      { condition, target_stages },
      { target_stages: ["debit"] },
    ];
    return diamond({ orders: { ...orders, routing_rules } });
  };
  await assertDoes("nothing", ruled("credit"));
  await assertDoes("marks", ruled("credit", "debit"));
});
