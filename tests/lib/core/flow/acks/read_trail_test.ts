import { assertEquals, assertMatch } from "@std/assert";
import {
  type InboundBatch,
  Outcome,
} from "../../../../../lib/core/flow/acks/inbound_batch.ts";
import { ReadTrail } from "../../../../../lib/core/flow/acks/read_trail.ts";
import { duesOfPassage } from "../../../../../lib/core/flow/dues/passage_dues.ts";
import {
  passageNow,
  passageOfSettled,
} from "../../../../../lib/core/flow/dues/passage_now.ts";
import { placesIn } from "../../../../../lib/core/topology/places.ts";
import { pipelineOf } from "../../../../fixtures/flow/path_pipelines.ts";

const all = ["book", "log", "mail"];
const pipeline = pipelineOf("shop", "in book, in log=audit, in mail");
const sinks = placesIn(pipeline).slice(1);
const forMail = { id: 1, sinks: ["mail"] };

class Read {
  readonly trail = new ReadTrail();
  readonly #passages = new Map();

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
    const find = (batches) => batches.map((it) => [this.#passages.get(it)]);
    this.trail.taken(batch, find, [{ run: { pipeline } }]);
    const inherited = batch.passages?.[0];
    const closed = duesOfPassage(inherited ?? new Set(), pipeline).closed;
    const due = sinks.filter(({ stage: { id } }) =>
      !closed.get("in")!.has(id) && (rewound?.sinks ?? all).includes(id)
    );
    const branches = due.filter(({ stage }) => stuck.includes(stage.id))
      .map((place) => ({ place, dues: [] }));
    const standing = { branches, inherited, awaitedAt: [], receipts: [] };
    this.#passages.set(
      batch,
      passageNow({ ...standing, pipelines: [pipeline] }),
    );
    if (branches.length === 0) {
      this.#passages.set(batch, passageOfSettled(standing));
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

Deno.test("the stored notes about a settled record keep their form", () => {
  const { passages } = afterReset([1]).trail.passed();
  assertMatch(
    [...passages[0]!].join(),
    /^mail ([\da-f]{12}) way [\da-f]{12},mail \1 part all$/,
  );
});
