/** A read stops or moves while records wait, and the next one brings them again. Each branch that has ended is done. */
import { assertEquals } from "@std/assert";
import { Shop } from "../../../../fixtures/flow/text_shop.ts";

for (const how of ["stop", "move"] as const) {
  /** Reads the texts, and returns the next flow, which has not read them yet. */
  const after = (
    paths: string,
    texts: string,
    away: string[],
    refused: string[] = [],
  ) => {
    const shop = new Shop(away, { isRead: true, replaces: "stage" });
    shop.refused = refused;
    shop.apply(paths);
    shop.send(texts);
    return shop.end(how);
  };

  Deno.test(`a sink that lacks a part gets all parts after a ${how}`, () => {
    const shop = after("in split book", "abc de", ["book b"]);
    shop.doubles = { split: "back" };
    shop.send("abc de");
    shop.assertEnd({ book: "a c b a e d" });
  });

  Deno.test(`a sink that has all parts gets none after each ${how}`, () => {
    let shop = after("in book, in split mail", "abc de", ["book"]);
    shop.send("abc de");
    shop = shop.end(how);
    shop.send("abc de");
    shop.assertEnd({ book: "abc de", mail: "a b c d e", split: "abc de" });
  });

  Deno.test(`a filtered record does not land behind a newer one after a ${how}`, () => {
    const shop = after("in book, in rest mail", "a c", ["book"]);
    shop.doubles = { rest: "check" };
    shop.send("a c");
    shop.assertEnd({ book: "a c", mail: "c", rest: "a c" });
  });

  Deno.test(`a record that waits before a sink reaches it after a ${how}`, () => {
    const shop = after("in enrich check book, enrich mail", "a b", ["check b"]);
    shop.send("b");
    shop.assertEnd({ book: "a b", mail: "a b" });
  });

  Deno.test(`a join gets only the path that it lacks after a ${how}`, () => {
    const shop = after("in book, in mask book", "a", ["mask"]);
    shop.send("a");
    shop.assertEnd({ book: "a A" });
  });

  Deno.test(`a dead letter on one path to a join is not stored again after a ${how}`, () => {
    const shop = after("in book, in mask book", "a", ["book"], ["mask"]);
    shop.send("a");
    shop.assertEnd({ book: "a" });
    assertEquals(shop.letters.length, 1);
  });

  Deno.test(`dedupe remembers a record that had arrived before a ${how}`, () => {
    const shop = after("in book, in new mail", "a", ["book"]);
    shop.send("a a");
    shop.assertEnd({ book: "a a", mail: "a" });
  });

  for (const paths of ["in book, in new mail", "in new book, new mail"]) {
    Deno.test(`dedupe remembers no dead letter after a ${how}: ${paths}`, () => {
      const shop = after(paths, "a", ["book"], ["mail"]);
      shop.refused = [];
      shop.send("a a");
      shop.assertEnd({ book: "a a", mail: "a" });
    });
  }

  Deno.test(`dedupe remembers no record that was filtered before it, after a ${how}`, () => {
    const shop = after("in book, in none new mail", "a", ["book"]);
    shop.doubles = { none: "check" };
    shop.send("a a");
    shop.assertEnd({ book: "a a", mail: "a" });
  });

  Deno.test(`a ${how} after an edit repeats nothing at a sink with a new address`, () => {
    const shop = new Shop(["book"], { isRead: true, replaces: "stage" });
    shop.apply("in book, in split out=mail");
    shop.send("ab");
    shop.away = ["book", "check"];
    shop.apply("in check book, check split out=audit");
    const next = shop.end(how);
    next.send("ab");
    next.assertEnd({ book: "ab", mail: "a b", audit: "" });
  });
}
