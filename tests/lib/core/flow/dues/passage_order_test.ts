/** After a stop, an older record comes to a sink that has newer ones. The newest value of each key must win. */
import { assertEquals } from "@std/assert";
import { encodePassed } from "../../../../../lib/core/pull/passed_form.ts";
import { Shop } from "../../../../fixtures/flow/text_shop.ts";

const setup = { isRead: true, replaces: "stage", sinkLanes: 8 } as const;
const keyOf = (text: string) => text[0];

/** The part "b1" blocks its lane, and the later records pass it. */
function blocked(): Shop {
  const shop = new Shop([], { ...setup, keyOf });
  shop.failing = ["book b1"];
  shop.apply("in words book");
  shop.send("a1+b1 a2 c2");
  return shop.end("stop");
}

/** What "book" has got, in the order of each key. */
function byKey(shop: Shop): string {
  shop.failing = shop.away = [];
  shop.time.pass(600_000);
  return shop.gotBy("book").split(" ")
    .sort((a, b) => keyOf(a).localeCompare(keyOf(b))).join(" ");
}

Deno.test("a settled record follows the repeated part with its key, and no other does", () => {
  const shop = blocked();
  shop.send("a1+b1 a2 c2");
  assertEquals(byKey(shop), "a1 a2 a1 a2 b1 c2");
});

Deno.test("it also follows if the read stops again before it", () => {
  let shop = blocked();
  shop.failing = [];
  shop.send("a1+b1");
  shop = shop.end("stop");
  shop.send("a2");
  assertEquals(byKey(shop), "a1 a2 a1 a2 b1 c2");
});

for (const away of ["words a2", "book a2"]) {
  Deno.test(`it also follows if the read stops again while it waits at "${away}"`, () => {
    let shop = blocked();
    shop.failing = [];
    shop.send("a1+b1");
    shop.away = [away];
    shop.send("a2");
    shop = shop.end("stop");
    shop.send("a2");
    assertEquals(byKey(shop), "a1 a2 a1 a2 b1 c2");
  });
}

Deno.test("it also follows if the read stops again before the older record is repeated", () => {
  let shop = blocked();
  shop.away = ["words"];
  shop.send("a1+b1 a2 c2");
  shop = shop.end("stop");
  shop.away = [];
  shop.send("a1+b1 a2 c2");
  assertEquals(byKey(shop), "a1 a2 a1 a2 b1 c2");
});

Deno.test("a record that waits at a sink makes no other come again", () => {
  const shop = new Shop([], { ...setup, keyOf });
  shop.failing = ["book b1"];
  shop.apply("in check book");
  shop.send("b1 a2 c2");
  const next = shop.end("stop");
  next.send("b1 a2 c2");
  assertEquals(byKey(next), "a2 b1 c2");
  assertEquals(next.gotBy("check"), "b1 a2 c2 b1");
});

Deno.test("a confirmed record follows an older one that a mended filter lets through", () => {
  const shop = new Shop(["audit"], {
    ...setup,
    keyOf: (it) => it[1],
    sinkLanes: 1,
  });
  shop.apply("in audit, in f=rest book");
  shop.send("c3 a1 c1 c2");
  const next = shop.end("stop", "in audit, in f=check book");
  next.send("c3 a1 c1 c2");
  next.assertEnd({ book: "c3 c1 c2 a1 c1", check: "a1 c1 c2" });
});

Deno.test("a record follows a repeated part, although a condition has kept its other part away", () => {
  const shop = new Shop(["audit"], { ...setup, keyOf });
  shop.failing = ["book b1"];
  shop.apply("in words book:ab, words mail, in audit");
  shop.send("a1+b1 a2+c2");
  const next = shop.end("stop");
  next.send("a1+b1 a2+c2");
  assertEquals(byKey(next), "a1 a2 a1 a2 b1");
});

Deno.test("release 0.3.0 finds no reason to skip a record behind a repeated part", () => {
  const shop = new Shop([], { ...setup, keyOf });
  shop.failing = ["book b1"];
  shop.apply("in words book");
  shop.send("c0 a1+b1 a2");
  const stored = new TextDecoder().decode(
    encodePassed("", shop.trail.passed()),
  );
  assertEquals(
    JSON.parse(stored.split("\n")[0]).passages.map((it) => it.length),
    [1, 0, 0],
  );
});

for (const stage of ["words", "book"]) {
  Deno.test(`a settled dead letter of "${stage}" does not follow a repeated part`, () => {
    const shop = new Shop([], { ...setup, keyOf });
    shop.refused = [`${stage} a2`];
    shop.failing = ["book b1"];
    shop.apply("in words book");
    shop.send("a1+b1 a2");
    const next = shop.end("stop");
    next.send("a1+b1 a2");
    assertEquals([byKey(next), next.letters.length], ["a1 a1 b1", 1]);
  });
}

Deno.test("a record that must follow still does after its edit is taken back", () => {
  let shop = new Shop(["book"], { isRead: true, replaces: "stage" });
  shop.apply("in book, in f=rest mail");
  shop.send("a c");
  shop = shop.end("stop", "in book, in f=check mail");
  shop.away = ["book", "mail c"];
  shop.send("a c");
  shop = shop.end("stop", "in book, in f=rest mail");
  shop.send("a c");
  shop.assertEnd({ mail: "c a c" });
});

Deno.test("a record that one reader has filtered stays away after its edit and a stop", () => {
  const shop = new Shop(["book"], { isRead: true, replaces: "stage" });
  shop.apply("in book:a", "in f=rest mail");
  shop.send("a b");
  shop.apply(undefined, "in f=check mail");
  shop.send("c");
  const next = shop.end("stop", "in book:a", "in f=check mail");
  next.send("a b c");
  next.assertEnd({ book: "a", mail: "c" });
});

Deno.test("an edit after the stop repeats no part a second time", () => {
  const shop = blocked();
  shop.send("a1+b1 a2 c2");
  shop.apply("in check words book");
  assertEquals(byKey(shop), "a1 a2 a1 a2 b1 c2");
});
