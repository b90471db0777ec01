/** A pipeline is edited between two reads. Each sink must get what the new version owes it, and no other sink a repeat. */
import { assertEquals } from "@std/assert";
import {
  duesOfPassage,
  noteOf,
} from "../../../../../lib/core/flow/dues/passage.ts";
import { placesIn } from "../../../../../lib/core/topology/places.ts";
import { pipelineOf } from "../../../../fixtures/flow/path_pipelines.ts";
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

Deno.test("of the notes of release 0.3.0, only those about a whole record count", () => {
  const pipeline = pipelineOf("shop", "in mail"), mail = placesIn(pipeline)[1];
  const skips = (text: string) => {
    const dues = duesOfPassage(new Set([noteOf(mail, text)]), pipeline);
    return dues.closed.get("in")!.has("mail") ||
      dues.taken!.get("mail")!.length > 0;
  };
  assertEquals(
    ["part 0", "part all", "part 4711", "lineage 0"].map(skips),
    [true, true, false, false],
  );
});
