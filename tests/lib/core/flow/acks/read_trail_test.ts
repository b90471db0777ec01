import { assertEquals, assertMatch } from "@std/assert";
import {
  type InboundBatch,
  Outcome,
} from "../../../../../lib/core/flow/acks/inbound_batch.ts";
import { skipsStage } from "../../../../../lib/core/flow/acks/passage.ts";
import { ReadTrail } from "../../../../../lib/core/flow/acks/read_trail.ts";
import { Receipts } from "../../../../../lib/core/flow/acks/receipts.ts";
import { placesIn } from "../../../../../lib/core/topology/places.ts";

const all = ["book", "log", "mail"];
const pipeline = {
  id: "shop",
  sources: [],
  stages: all.map((id) => ({
    id,
    kind: "sink",
    delivery: "pull",
    selector: {},
    routes: { kind: "fixed", targets: [] },
  })),
};
const sinks = placesIn(pipeline);
const wholeRecords = { partOf: () => 0, lineageOf: () => 0 };
const forMail = { id: 1, sinks: ["mail"] };

class Read {
  readonly trail = new ReadTrail();
  readonly #receipts = new Receipts();

  /** The read after a clean stop. */
  next(): Read {
    const next = new Read();
    next.trail.inherit(this.trail.passed());
    return next;
  }

  /** Brings record `n`, and returns the sinks that it is sent to. Those in `stuck` do not confirm it. */
  bring(n: number, stuck: string[] = [], rewound?: typeof forMail): string {
    const bytes = Uint8Array.of(0x22, 1, n);
    const serialized = () => ({ bytes, starts: [0], ends: [bytes.length] });
    const batch = {
      count: 1,
      outcomes: Uint8Array.of(Outcome.Open),
      rewound,
      view: { serialized },
    } as unknown as InboundBatch;
    this.trail.taken(batch, this.#receipts, [{ run: { pipeline } }]);
    const passage = batch.passages?.[0];
    const due = sinks.filter((it) =>
      passage !== "settled" && !skipsStage(passage, it, wholeRecords, 0) &&
      (rewound?.sinks ?? all).includes(it.stage.id)
    );
    const done = due.filter(({ stage }) => !stuck.includes(stage.id));
    for (const it of done) this.#receipts.writerOf(batch, it)(0, 0, 0);
    if (done.length === due.length) {
      batch.outcomes[0] = Outcome.Accepted;
      this.trail.acked(batch, false);
    }
    return due.map(({ stage }) => stage.id).join(" ");
  }
}

/** The cursor is at 2. Record 3 blocks book, and 4 and 5 have passed it. The reset for mail has brought `again`. */
function afterReset(again: number[]): Read {
  const read = new Read();
  read.bring(3, ["book"]);
  read.bring(4);
  read.bring(5);
  read.trail.reset(forMail);
  for (const n of again) read.bring(n, [], forMail);
  return read;
}

/** The sinks that get the records 1 to 5 in a read from the cursor, while `stuck` do not confirm them. */
function sent(read: Read, stuck: string[] = []): string[] {
  return [1, 2, 3, 4, 5]
    .map((n) => read.bring(n, stuck, n <= 2 ? forMail : undefined));
}

Deno.test("after a stop within a reset for one sink, each sink gets what it lacks", () => {
  const whole = ["mail", "mail", "book mail", "mail", "mail"];
  const others = ["", "", "book", "", ""];
  for (const count of [0, 1, 2, 3, 4, 5]) {
    const read = afterReset([1, 2, 3, 4, 5].slice(0, count)).next();
    const lacking = [...others.slice(0, count), ...whole.slice(count)];
    assertEquals(sent(read, ["book"]), lacking, `after ${count} records`);
    assertEquals(sent(read.next()), others, `at the second stop of ${count}`);
  }
});

Deno.test("a reset to a place beyond the cursor leaves the earlier records alone", () => {
  const read = afterReset([4]).next();
  assertEquals([3, 4, 5].map((n) => read.bring(n)), ["book", "", "mail"]);
});

Deno.test("a second reset for another sink keeps what the first has sent", () => {
  const read = afterReset([1, 2, 3, 4, 5]), forLog = { id: 2, sinks: ["log"] };
  read.trail.reset(forLog);
  read.bring(1, [], forLog);
  const next = read.next(), forBoth = { id: 2, sinks: ["log", "mail"] };
  assertEquals(
    [1, 2, 3, 4, 5].map((n) => next.bring(n, [], n <= 2 ? forBoth : undefined)),
    ["", "log", "book log", "log", "log"],
  );
});

Deno.test("a reset that follows the stop counts for the inherited records", () => {
  const read = afterReset([1, 2, 3, 4, 5]).next();
  read.trail.reset({ id: 2, sinks: ["mail"] });
  assertEquals(sent(read), ["mail", "mail", "book mail", "mail", "mail"]);
});

Deno.test("nothing is skipped if a reset brings the records in another order", () => {
  const everywhere = all.join(" ");
  assertEquals(
    sent(afterReset([1, 2, 4, 3]).next()),
    ["mail", "mail", everywhere, everywhere, everywhere],
  );
});

Deno.test("a read that begins within a rewind skips what is settled", () => {
  const read = new Read();
  sent(read);
  assertEquals(sent(read.next()), ["", "", "", "", ""]);
});

Deno.test("the stored receipt for all parts of a record keeps its form", () => {
  const { passages } = afterReset([1]).trail.passed();
  assertMatch([...passages[0]!].join(), /^mail [\da-f]{12} part all$/);
});
