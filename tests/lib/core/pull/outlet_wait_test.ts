import { assertEquals } from "@std/assert";
import { OutletWait } from "../../../../lib/core/pull/outlet_wait.ts";

Deno.test("OutletWait states a backlog's wait once after each ack, and never a trickle's", () => {
  const wait = new OutletWait();
  const news = (...held: number[]) => held.map((each) => wait.isNews(each));
  wait.sent(0, true);
  wait.sent(500, false);
  assertEquals(news(700, 700, 0, 0), [true, false, true, false]);
  wait.sent(0, false);
  assertEquals(news(3), [false]);
});
