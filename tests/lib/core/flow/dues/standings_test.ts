/** A read ends at an unusual moment. No branch may count as ended without proof. */
import { Shop } from "../../../../fixtures/flow/text_shop.ts";

Deno.test("a record that has yet to move to a new version is owed there after a stop", () => {
  const shop = new Shop(["book", "audit"], { isRead: true });
  shop.apply("in book:a, in mail:b", "in audit");
  shop.send("a b");
  shop.flow.holdRestarts();
  shop.apply("in mail");
  const next = shop.end("stop", "in mail", "in audit");
  next.send("a b");
  next.assertEnd({ mail: "b a", audit: "a b" });
});

Deno.test("a record of a reader that was given up is owed everywhere after a stop", () => {
  const shop = new Shop(["book", "audit"], { isRead: true });
  shop.apply("in book", "in audit");
  shop.send("a");
  shop.flow.giveUpPipeline("p0");
  const next = shop.end("stop");
  next.send("a");
  next.assertEnd({ book: "a", audit: "a" });
});

Deno.test("a record that waits for older versions is owed everywhere after a stop", () => {
  const shop = new Shop(["book"], { isRead: true });
  shop.apply("in book", "in audit");
  shop.send("a");
  shop.flow.holdRestarts();
  shop.apply("in book, in mail");
  shop.send("b");
  const next = shop.end("stop", "in book, in mail", "in audit");
  next.send("a b");
  next.assertEnd({ book: "a b", mail: "a b", audit: "a b" });
});
