/** A sink has confirmed all that it was sent, but that is not all of the record. A new way must bring it the rest. */
import { Shop } from "../../../../fixtures/flow/text_shop.ts";

const ways = {
  condition: ["in split mail:ab, split book:c", "in split mail"],
  filter: [
    "in split f=first mail, split rest book",
    "in split f=check mail",
  ],
};

for (const [name, [before, after]] of Object.entries(ways)) {
  Deno.test(`an edit sends a sink the part that a ${name} has kept from it`, () => {
    const shop = new Shop(["book"]);
    shop.apply(before);
    shop.send("abc");
    shop.apply(after);
    shop.assertEnd({ mail: "a b c" });
  });

  Deno.test(`an edit during a stop sends a sink the part that a ${name} has kept from it`, () => {
    const shop = new Shop(["book"], { isRead: true });
    shop.apply(before);
    shop.send("abc");
    const next = shop.end("stop", after);
    next.send("abc");
    next.assertEnd({ mail: "a b a b c" });
  });

  Deno.test(`a stop alone repeats no part behind a ${name}`, () => {
    const shop = new Shop(["book"], { isRead: true });
    shop.apply(before);
    shop.send("abc");
    const next = shop.end("stop");
    next.send("abc");
    next.assertEnd({ mail: "a b", book: "c" });
  });
}

Deno.test("a sink gets the part that it lacks after its branch has moved away and back", () => {
  const shop = new Shop(["mail b", "book", "audit"]);
  shop.apply("in split mail:ab, in book:c, in audit");
  shop.send("ab");
  shop.apply("in split:c mail:ab, in book, in audit");
  shop.apply("in split mail:ab, in book:c, in audit");
  shop.assertEnd({ mail: "a b", book: "" });
});

Deno.test("a sink gets the path that it lacks after that has moved away and back", () => {
  const shop = new Shop(["mask", "book"]);
  shop.apply("in mail, in mask mail");
  shop.send("a");
  shop.apply("in mail, in check book");
  shop.apply("in mail, in mask mail");
  shop.assertEnd({ mail: "a A", book: "" });
});
