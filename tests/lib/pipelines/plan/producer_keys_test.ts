import {
  assertDoes,
  book,
  credit,
  debit,
  graph,
  orders,
  pulled,
} from "../../../fixtures/state/checked_plans.ts";
import { linePlan } from "../../../fixtures/state/stored_plans.ts";

Deno.test("two stages collide only at the same target, and from the same producer", async () => {
  const fork = (a: object, b: object) =>
    graph({ orders, a, b }, ["orders -> a", "orders -> b"]);
  const inZone = (zone: string) => ({
    stage_type: "sink",
    service_selector: { service_name: "book", labels: { zone } },
  });
  const at = (host: string, name = "") => ({
    sink: { url: `http://${host}:1`, name },
  });
  await assertDoes("marks", fork(book, book));
  await assertDoes("marks", fork(at("localhost"), at("127.0.0.1")));
  await assertDoes("marks", fork(book, inZone("a")));
  await assertDoes("nothing", fork(inZone("a"), inZone("b")));
  await assertDoes("nothing", fork(at("localhost", "a"), at("localhost", "b")));
  await assertDoes("nothing", fork(pulled, pulled));
  const merge = (source: string) =>
    graph({ orders, other: { source }, book }, [
      "orders -> book",
      "other -> book",
    ]);
  await assertDoes("marks", merge("orders"));
  await assertDoes("nothing", merge("team/refunds"));
});

Deno.test("a second pipeline must state own_keys", async () => {
  const first = linePlan("p", [orders, debit, book]);
  const second = linePlan("q", [orders, credit, book]);
  const paused = linePlan("p", [orders, debit, book], { enabled: false });
  await assertDoes("refuses", second, first);
  await assertDoes("refuses", linePlan("q", [orders, debit, book]), first);
  await assertDoes("refuses", second, paused);
  await assertDoes("refuses", paused, second);
  await assertDoes("nothing", second, first, second);
  const stating = (own_keys: boolean) =>
    linePlan("q", [orders, credit, { ...book, own_keys }]);
  await assertDoes("nothing", stating(false), first);
  await assertDoes("nothing", first, stating(true));
  await assertDoes("refuses", first, stating(false));
  await assertDoes("nothing", first, first);
  await assertDoes(
    "nothing",
    linePlan("q", [{ source: "refunds" }, book]),
    first,
  );
  await assertDoes("nothing", linePlan("q", [orders, { sink: "mail" }]), first);
});
