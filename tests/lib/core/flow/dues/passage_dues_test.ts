/** A pipeline is edited between two reads. Each sink must get what the new version owes it, and no other sink a repeat. */
import { assertEquals } from "@std/assert";
import { Shop } from "../../../../fixtures/flow/text_shop.ts";

/** The sink "book" is down. */
function edited(before: string[], after: string[], texts: string): Shop {
  const shop = new Shop(["book"], { isRead: true });
  shop.apply(...before);
  shop.send(texts);
  const next = shop.end("stop", ...after);
  next.send(texts);
  return next;
}

Deno.test("another target for one sink repeats nothing at the others", () => {
  edited(
    ["in book, in mail, in out=audit"],
    ["in book, in mail, in out=book2"],
    "a b",
  ).assertEnd({ book: "a b", mail: "a b", audit: "a b", book2: "a b" });
});

Deno.test("a new sink is also owed the settled records behind a waiting one", () => {
  edited(["in book:a, in mail"], ["in book:a, in mail, in audit"], "a b")
    .assertEnd({ book: "a", mail: "a b", audit: "a b" });
});

Deno.test("a condition that moves to another reader misses nothing", () => {
  edited(["in book:a", "in mail:b"], ["in book:c", "in mail:ab"], "a b")
    .assertEnd({ book: "", mail: "b a" });
});

Deno.test("a changed way brings a sink no record that it has confirmed", () => {
  edited(["in book, in split mail"], ["in book, in mask split mail"], "ab")
    .assertEnd({ book: "ab", mail: "a b" });
});

Deno.test("a branch that moves to a sink which has the record from another path reaches it", () => {
  edited(["in mail, in mask book"], ["in mail, in mask mail"], "a")
    .assertEnd({ mail: "a a A" });
});

Deno.test("dedupe remembers a record that a mended filter lets through", () => {
  const shop = edited(
    ["in book, in f=none new mail"],
    ["in book, in f=check new mail"],
    "a",
  );
  shop.away = [];
  shop.time.pass(600_000);
  shop.send("a");
  shop.assertEnd({ mail: "a" });
});

Deno.test("a new dedupe stage remembers no settled dead letter", () => {
  const shop = new Shop(["book"], { isRead: true });
  shop.refused = ["mail b"];
  shop.apply("in book:a, in mail");
  shop.send("a b");
  const next = shop.end("stop", "in book:a, in new mail, new audit");
  next.refused = [];
  next.send("a b");
  next.send("b");
  next.assertEnd({ mail: "a b" });
});

Deno.test("a settled dead letter is not stored again on the way to a new sink", () => {
  let shop = new Shop(["book"], { isRead: true });
  shop.refused = ["check b"];
  shop.apply("in book:a, in check mail");
  shop.send("a b");
  shop = shop.end("stop");
  shop.send("a b");
  shop = shop.end("stop", "in book:a, in check mail, check audit");
  shop.send("a b");
  shop.assertEnd({ mail: "a", audit: "a" });
  assertEquals(shop.letters.length, 1);
});

Deno.test("a stop repeats nothing at eight sinks with conditions", () => {
  const all = Array.from(
    { length: 256 },
    (_, n) => String.fromCharCode(0x4e00 + n),
  );
  const paths = Array.from(
    { length: 8 },
    (_, bit) =>
      `in sink${bit}=mail:${all.filter((_, n) => n >> bit & 1).join("")}`,
  );
  const versions = [["in book, in audit", ...paths].join(", ")];
  const shop = edited(versions, versions, all.join(" "));
  assertEquals(shop.gotBy("mail").split(" ").length, 1024);
});
