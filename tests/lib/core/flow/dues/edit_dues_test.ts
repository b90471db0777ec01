/** An edit while a sink has only some parts of a record. It must get the others, and none again that has not changed. */
import { assertEquals } from "@std/assert";
import { Shop } from "../../../../fixtures/flow/text_shop.ts";

Deno.test("parts that come in another order are known by their content", () => {
  const shop = new Shop(["book b"]);
  shop.apply("in f=split book");
  shop.send("abc");
  shop.apply("in f=back book");
  shop.assertEnd({ book: "a c b" });
});

Deno.test("a sink that has one of two equal parts gets the other, also after a second edit", () => {
  const shop = new Shop(["book b"]);
  shop.apply("in split book");
  shop.send("aba");
  shop.apply("in check split book");
  shop.apply("in enrich split book");
  shop.assertEnd({ book: "a b a" });
});

Deno.test("a confirmed part does not land behind a newer record that is settled", () => {
  const keyOf = (text: string) => text[0];
  const shop = new Shop([], { keyOf, replaces: "stage", sinkLanes: 8 });
  shop.failing = ["book b1"];
  shop.apply("in words book");
  shop.send("a1+b1 a2");
  assertEquals(shop.gotBy("book"), "a1 a2");
  shop.apply("in check words book");
  shop.assertEnd({ book: "a1 a2 b1" });
});

Deno.test("a part does not become the same dead letter twice", () => {
  const shop = new Shop(["book c"]);
  shop.refused = ["book a"];
  shop.apply("in split book");
  shop.send("abc");
  shop.apply("in check split book");
  shop.assertEnd({ book: "b c" });
  assertEquals(shop.letters.length, 1);
});

Deno.test("a sink that has all records keeps them from its transform, although it replaces", () => {
  const shop = new Shop(["book"], { replaces: "stage" });
  shop.apply("in book, in check mail");
  shop.send("a b");
  shop.apply("in mask book, mask check mail");
  shop.assertEnd({ book: "A B", check: "a b", mail: "a b" });
});

Deno.test("a record that stays at an edit keeps its second equal part", () => {
  const shop = new Shop(["check b", "mail"]);
  shop.apply("in split check book, in out=mail");
  shop.send("aba");
  shop.apply("in split check book, in out=audit");
  shop.assertEnd({ book: "a b a" });
});

Deno.test("a record that has started again, and then stays, still skips its confirmed part", () => {
  const shop = new Shop(["book b"]);
  shop.apply("in split book");
  shop.send("ab");
  shop.away = ["check"];
  shop.apply("in check split book");
  shop.apply("in check split book, in mail:z");
  shop.assertEnd({ book: "a b" });
});

for (const [text, rest] of [["a", ""], ["ab", "b"]]) {
  /** No route takes "a". */
  const unrouted = () => {
    const shop = new Shop(["book", "mail"], { unrouted: "dead_letter" });
    shop.apply("in book, in split check mail:b");
    shop.send(text);
    return shop;
  };

  Deno.test(`what no route takes of "${text}" does not become the same dead letter twice`, () => {
    const shop = unrouted();
    shop.apply("in enrich book, enrich split check mail:b");
    shop.assertEnd({ mail: rest });
    assertEquals(shop.letters.length, 1);
  });

  Deno.test(`a new route gets what no route took of "${text}"`, () => {
    const shop = unrouted();
    shop.apply("in enrich book, enrich split check mail");
    shop.assertEnd({ mail: [...text].join(" ") });
  });
}

Deno.test("a sink that has a record gets it from a further path", () => {
  const shop = new Shop(["book"]);
  shop.apply("in mail, in book");
  shop.send("a");
  shop.apply("in mail, in mask mail");
  shop.assertEnd({ mail: "a A" });
});

Deno.test("a sink that has all parts gets none after an edit, although a condition took other parts", () => {
  const shop = new Shop(["book"]);
  shop.apply("in book, in split mail:ab, split audit:c");
  shop.send("ab c");
  shop.apply("in mask book, mask split mail:ABC");
  shop.assertEnd({ mail: "a b C" });
});
