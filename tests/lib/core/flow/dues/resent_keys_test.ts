/** An edit lets an older record reach a sink. The newest value of each key must win, and no other record may repeat. */
import { Shop, type ShopSetup } from "../../../../fixtures/flow/text_shop.ts";

/** A record is its type and its key. The sink has got only type "b", and then gets all types. */
function widened(setup: ShopSetup): Shop {
  const shop = new Shop(["book"], { keyOf: (text) => text[1], ...setup });
  shop.apply("in book, in mail:b");
  shop.send("b1 a1 b2 b1");
  shop.apply("in book, in mail");
  return shop;
}

Deno.test("a sink that replaces gets a confirmed record again only behind an older one with its key", () => {
  widened({ replaces: "stage" }).assertEnd({ mail: "b1 b2 b1 a1 b1" });
});

Deno.test("a sink that appends gets no confirmed record again", () => {
  widened({}).assertEnd({ mail: "b1 b2 b1 a1" });
});

Deno.test("records without a key keep their order, unless the sink is known to replace only by the key", () => {
  const keyOf = () => "";
  widened({ replaces: "guess", keyOf }).assertEnd({
    mail: "b1 b2 b1 a1 b2 b1",
  });
  widened({ replaces: "stage", keyOf }).assertEnd({ mail: "b1 b2 b1 a1" });
});

Deno.test("a later edit does not send these records a third time", () => {
  const shop = widened({ replaces: "stage" });
  shop.apply("in check book, check mail");
  shop.assertEnd({ mail: "b1 b2 b1 a1 b1", book: "b1 a1 b2 b1" });
});

for (const away of ["mail b1", "check b1"]) {
  Deno.test(`a later edit keeps the repeat that waits at "${away}"`, () => {
    const shop = new Shop(["book"], {
      keyOf: (it) => it[1],
      replaces: "stage",
    });
    shop.apply("in book, in check:b mail");
    shop.send("a1 b1");
    shop.away = ["book", away];
    shop.apply("in book, in check mail");
    shop.apply("in book, in enrich check mail");
    shop.assertEnd({ mail: "b1 a1 b1" });
  });
}

Deno.test("a confirmed part follows an older record with its key", () => {
  const shop = new Shop(["audit"], { keyOf: (it) => it[1], replaces: "stage" });
  shop.apply("in words book:b, words mail, in audit");
  shop.send("a1 b1+c2 b3+c3");
  shop.apply("in words book, words mail, in audit");
  shop.assertEnd({ book: "b1 b3 a1 b1 c2 c3" });
});

Deno.test("a dead letter does not follow an older record with its key", () => {
  const shop = new Shop(["book"], { replaces: "stage" });
  shop.refused = ["mail b"];
  shop.apply("in book, in mail:b");
  shop.send("a b");
  shop.refused = [];
  shop.apply("in book, in mail");
  shop.assertEnd({ mail: "a" });
});

Deno.test("all parts of a confirmed record are offered behind an older record", () => {
  const shop = new Shop(["book"], { keyOf: (it) => it[1], replaces: "stage" });
  shop.apply("in book, in words:b mail");
  shop.send("a1 b1+b2");
  shop.apply("in book, in words mail");
  shop.assertEnd({ mail: "b1 b2 a1 b1" });
});

Deno.test("a confirmed record still follows if it stays at a later edit", () => {
  const shop = new Shop(["book"], { keyOf: (it) => it[1], replaces: "stage" });
  shop.apply("in out=book, in check:b mail");
  shop.send("a1 b1 b2");
  shop.away = ["book", "check"];
  shop.apply("in out=book, in check mail");
  shop.apply("in out=book2, in check mail");
  shop.assertEnd({ mail: "b1 b2 a1 b1" });
});
