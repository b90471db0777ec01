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

  Deno.test(`a join keeps what it has from one path through a second ${how}`, () => {
    let shop = after("in book, in mask book", "a", ["book A"]);
    shop.send("a");
    shop = shop.end(how);
    shop.send("a");
    shop.assertEnd({ book: "a A" });
  });

  Deno.test(`a record that no route takes is one dead letter after each ${how}`, () => {
    let shop = new Shop(["book"], { isRead: true, unrouted: "dead_letter" });
    shop.apply("in check book:b, in enrich book");
    for (let n = 0; n < 3; n++) {
      shop.send("a");
      if (n < 2) shop = shop.end(how);
    }
    shop.assertEnd({ book: "a" });
    assertEquals(shop.letters.length, 1);
  });

  Deno.test(`dedupe forgets a record that becomes a dead letter between one ${how} and the next`, () => {
    let shop = after("in new book, new mail, in audit", "a", ["book", "audit"]);
    shop.away = ["audit"];
    shop.refused = ["book"];
    shop.send("a");
    shop = shop.end(how);
    shop.refused = [];
    shop.apply("in new book, new mail, in check audit");
    shop.send("a a");
    shop.assertEnd({ book: "a" });
  });

  Deno.test(`an edit after a ${how} repeats nothing at a sink that had the record before it`, () => {
    const shop = after("in book, in mail", "a", ["book"]);
    shop.send("a");
    shop.apply("in check book, check mail");
    shop.assertEnd({ book: "a", mail: "a" });
  });

  Deno.test(`a settled record does not enter its pipeline after a ${how}`, () => {
    const shop = after("in book:a, in mail", "a b", ["book"]);
    shop.send("a b");
    assertEquals(shop.flow.report("p0")!.stages.get("in")!.processed, 1);
    shop.assertEnd({ book: "a", mail: "a b" });
  });
}

Deno.test("a trail is empty while no record has anything behind it", () => {
  const shop = new Shop(["book"], { isRead: true });
  shop.apply("in new check book");
  shop.send("a b");
  assertEquals(shop.trail.passed().prints, []);
});
