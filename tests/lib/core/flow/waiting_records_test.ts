/** An edit while records wait: each sink gets each record once, in order, and as the new version would make it. */
import { assertEquals } from "@std/assert";
import { Shop } from "../../../fixtures/flow/text_shop.ts";
import {
  type Service,
  writesAll,
} from "../../../fixtures/flow/world_services.ts";

interface Situation {
  readonly away: readonly string[];
  readonly sent?: string;
  /** The pipelines at first, and after each command. */
  readonly versions: readonly (readonly string[])[];
  readonly got: Record<string, string>;
}

const all = "a b c d e", masked = "A B C D E";

const situations: Record<string, Situation> = {
  "a mended address gets the records, and no stage gets one twice": {
    away: ["book"],
    versions: [
      ["in enrich out=book, in mail"],
      ["in enrich out=book2, in mail"],
    ],
    got: { enrich: all, book2: all, mail: all },
  },
  "records stay before a mended transform": {
    away: ["check"],
    versions: [["in enrich f=check book"], ["in enrich f=mask book"]],
    got: { enrich: all, book: masked },
  },
  "a mended transform sees the records that have passed it, in order": {
    away: ["book"],
    versions: [["in f=check book, in mail"], ["in f=mask book, in mail"]],
    got: { book: masked, mail: all },
  },
  "a new mask sees the waiting records, and a finished branch does not": {
    away: ["book"],
    versions: [["in book, in check mail"], ["in mask book, mask check mail"]],
    got: { book: masked, mail: all, check: all },
  },
  "a branch that filters all gets nothing twice": {
    away: ["book"],
    versions: [["in book, in none mail"], ["in mask book, in none mail"]],
    got: { book: masked, none: all },
  },
  "records stay in one branch while they start again in another": {
    away: ["book", "mail"],
    versions: [["in book, in check mail"], ["in mask book, in check mail"]],
    got: { book: masked, mail: all, check: all },
  },
  "a renamed sink is known by its target": {
    away: ["book"],
    versions: [["in book, in mail"], ["in ledger=book, in post=mail"]],
    got: { book: all, mail: all },
  },
  "a sink with a new address is known by its id": {
    away: ["book"],
    versions: [["in book, in out=mail"], ["in mask book, mask out=audit"]],
    got: { book: masked, mail: all, audit: "" },
  },
  "a sink that is added first, and replaces another later, misses nothing": {
    away: ["book"],
    versions: [
      ["in book, in mail"],
      ["in book, in mail, in book2"],
      ["in mail, in book2"],
    ],
    got: { book: "", book2: all, mail: all },
  },
  "a sink gets the waiting records of a route that now leads to it": {
    away: ["book"],
    sent: "a b a",
    versions: [["in book:a, in mail:b"], ["in mail"]],
    got: { mail: "b a a" },
  },
  "a second branch to one target does not count as confirmed": {
    away: ["book"],
    versions: [["in mail, in mask out=book"], ["in mail, in mask out=mail"]],
    got: { mail: `${all} ${masked}` },
  },
  "the path of a diamond that has arrived is not taken again": {
    away: ["check"],
    versions: [
      ["in book, in f=check book"],
      ["in book, in enrich f=mask book"],
    ],
    got: { book: `${all} ${masked}` },
  },
  "a sink that lacks a part gets all parts that a new mask has changed": {
    away: ["book c"],
    sent: "abcd ef",
    versions: [
      ["in split book, split mail"],
      ["in mask split book, split mail"],
    ],
    got: { book: "a b A B C D E F", mail: "a b c d e f" },
  },
  "a sink that has all parts gets none of a mended split": {
    away: ["book"],
    sent: "xb",
    versions: [
      ["in f=split book, f=split mail"],
      ["in f=clean book, f=clean mail"],
    ],
    got: { book: "b", mail: "x b" },
  },
  "a part is not taken for another one if their number changes": {
    away: ["book b"],
    sent: "xbc",
    versions: [["in f=split book"], ["in f=clean book"]],
    got: { book: "x b c" },
  },
  "a branch that moves from behind a transform gets the records that wait there":
    {
      away: ["check"],
      versions: [["in check book, check mail"], ["in check book", "in mail"]],
      got: { book: all, mail: all },
    },
  "a condition moves to another reader": {
    away: ["book"],
    versions: [
      ["in book, in mail:ab", "in mail:cde"],
      ["in mask book, in mail:a", "in mail:bcde"],
    ],
    got: { book: masked, mail: "a c b d e" },
  },
  "a filter in a transform moves to another reader": {
    away: ["first"],
    versions: [
      ["in f=first book", "in f=rest book"],
      ["in f=none book", "in f=check book"],
    ],
    got: { book: "c d e a b" },
  },
  "a dedupe stage knows the keys of the records that stay": {
    away: ["book"],
    sent: "a b a",
    versions: [["in new out=book"], ["in new out=book2"]],
    got: { book2: "a b" },
  },
};

for (const [name, situation] of Object.entries(situations)) {
  Deno.test(name, () => {
    const { away, sent = all, versions: [first, ...edits], got } = situation;
    const shop = new Shop(away);
    shop.apply(...first!);
    shop.send(sent);
    for (const pipelines of edits) shop.apply(...pipelines);
    shop.assertEnd(got);
  });
}

Deno.test("a second edit repeats nothing of a restart that still waits", () => {
  const shop = new Shop(["book"]);
  shop.apply("in enrich out=book, enrich none mail");
  shop.send("a b");
  shop.away = ["enrich"];
  shop.apply("in enrich mask out=book, enrich none mail");
  shop.apply("in enrich mask out=book2, enrich none mail");
  shop.assertEnd({ book2: "A B", none: "a b" });
});

Deno.test("a dedupe stage remembers a record that starts again, although its sink has it", () => {
  const shop = new Shop(["book"]);
  shop.apply("in book, in new mail");
  shop.send("a");
  shop.apply("in enrich book, enrich new mail");
  shop.send("a");
  shop.assertEnd({ book: "a a", mail: "a" });
});

Deno.test("a dedupe stage forgets a record that starts again, and no longer reaches it", () => {
  const shop = new Shop(["book"]);
  shop.apply("in new book");
  shop.send("a");
  shop.apply("in f=none new book");
  shop.apply("in new book");
  shop.send("a");
  shop.assertEnd({ book: "a" });
});

Deno.test("a record that starts again leaves its dead letter to the replay", () => {
  const shop = new Shop(["book"]);
  shop.refused = ["check b"];
  shop.apply("in book, in check mail");
  shop.send("a b");
  shop.refused = [];
  shop.apply("in enrich book, enrich check mail");
  shop.assertEnd({ book: "a b", mail: "a" });
  assertEquals(shop.letters.length, 1);
});

Deno.test("newer records do not overtake those of a moved branch", () => {
  const shop = new Shop([]);
  const slow: Service = (records) => ({
    ...writesAll(records),
    afterMs: 8_000,
  });
  shop.stop("audit");
  shop.serve("audit", slow);
  shop.apply("in audit, in mail");
  shop.send("a b c");
  shop.apply("in mail", "in audit");
  shop.send("d");
  shop.assertEnd({ mail: "a b c d" });
  assertEquals(shop.sequencesOf("audit").flat(), [1, 2, 3, 4]);
});
