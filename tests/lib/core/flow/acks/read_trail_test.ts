import { assertEquals, assertMatch } from "@std/assert";
import {
  type InboundBatch,
  Outcome,
  type Rewound,
} from "../../../../../lib/core/flow/acks/inbound_batch.ts";
import { ReadTrail } from "../../../../../lib/core/flow/acks/read_trail.ts";
import { startIn } from "../../../../../lib/core/flow/acks/trail_rounds.ts";
import { duesOfPassage } from "../../../../../lib/core/flow/dues/passage_dues.ts";
import {
  passageNow,
  passageOfSettled,
} from "../../../../../lib/core/flow/dues/passage_now.ts";
import { withStages } from "../../../../../lib/core/topology/pipeline.ts";
import { placesIn } from "../../../../../lib/core/topology/places.ts";
import { pipelineOf } from "../../../../fixtures/flow/path_pipelines.ts";

const all = ["book", "log", "mail"];
const pipeline = pipelineOf("shop", "in book, in log=audit, in mail");
const sinks = placesIn(pipeline).slice(1);
const forMail = { id: 1, sinks: ["mail"] };

class Read {
  readonly trail = new ReadTrail();
  readonly #passages = new Map();
  readonly #batches = new Map<number, InboundBatch>();
  pipelines = [pipeline];

  /** The read after a clean stop. */
  next(): Read {
    const next = new Read();
    next.trail.inherit(this.trail.passed());
    return next;
  }

  /** The record gets its outcome, and its source is told. */
  report(n: number, outcome: Outcome): void {
    const batch = this.#batches.get(n)!;
    batch.outcomes[0] = outcome;
    Object.assign(batch, { open: 0, fresh: [0], freshCount: 1 });
    this.#passages.set(batch, passageOfSettled({ receipts: [] }));
    this.trail.acked(batch, true);
  }

  /** Brings record `n`, and returns the sinks that it is sent to. Those in `stuck` do not confirm it. */
  bring(n: number, stuck: string[] = [], rewound?: Rewound): string {
    const bytes = Uint8Array.of(0x22, 1, n);
    const serialized = () => ({ bytes, starts: [0], ends: [bytes.length] });
    const batch = {
      count: 1,
      outcomes: Uint8Array.of(Outcome.Open),
      rewound,
      view: { serialized },
    } as unknown as InboundBatch;
    const find = (batches) => batches.map((it) => [this.#passages.get(it)]);
    const entries = this.pipelines.map((pipeline) => ({ run: { pipeline } }));
    this.trail.taken(batch, find, entries);
    this.#batches.set(n, batch);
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

Deno.test("no record is skipped that a reset has brought in another order", () => {
  const everywhere = all.join(" ");
  assertEquals(
    sent(afterReset([1, 2, 4, 3]).next()),
    ["", "", everywhere, everywhere, everywhere],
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

const everywhere = all.join(" ");

/** These records wait for book. */
function waiting(...numbers: number[]): Read {
  const read = new Read();
  for (const n of numbers) read.bring(n, ["book"]);
  return read;
}

function nextGets(read: Read, ...numbers: number[]): string[] {
  const next = read.next();
  return numbers.map((n) => next.bring(n));
}

Deno.test("a trail has only the records beyond the cursor", () => {
  const read = waiting(1, 2, 3, 4, 5, 6);
  const length = () => read.trail.passed().prints.length;
  for (const n of [2, 5, 4]) read.report(n, Outcome.Accepted);
  assertEquals(length(), 6);
  read.report(1, Outcome.Accepted);
  assertEquals(length(), 4);
  assertEquals(nextGets(read, 3, 4, 5, 6), ["book", "", "", "book"]);
  for (const n of [6, 3]) read.report(n, Outcome.Accepted);
  assertEquals(length(), 0);
});

Deno.test("a refused record comes again, and so do all behind it", () => {
  const read = waiting(1, 2, 3, 4);
  read.report(2, Outcome.Accepted);
  read.report(3, Outcome.Rejected);
  assertEquals(nextGets(read, 1, 2, 3, 4).slice(2), [everywhere, everywhere]);
  read.report(1, Outcome.Accepted);
  assertEquals(nextGets(read, 4), [everywhere]);
});

Deno.test("nothing is skipped if one reader has a mirror", () => {
  const read = waiting(1);
  const mirror = withStages(pipeline, (it) => ({
    ...it,
    stopsAtFailure: it.index === 1,
  }));
  read.pipelines = [pipeline, mirror];
  read.bring(2, ["book"]);
  read.report(2, Outcome.Accepted);
  assertEquals(nextGets(read, 1, 2), [everywhere, everywhere]);
});

Deno.test("a read may begin within the trail, unless its first record is there twice", () => {
  assertEquals(nextGets(waiting(1, 2, 3), 2, 3), ["book", "book"]);
  assertEquals(nextGets(waiting(1, 2, 1), 1, 2), [everywhere, everywhere]);
});

Deno.test("after another record, all come again, also at the next stop", () => {
  assertEquals(nextGets(waiting(1, 2, 3), 1, 9, 2, 3), [
    "book",
    everywhere,
    everywhere,
    everywhere,
  ]);
  const read = waiting(1, 2, 3).next();
  read.bring(9, ["book"]);
  assertEquals(nextGets(read, 9, 1), ["book", everywhere]);
});

Deno.test("another record for one sink makes only that sink get all again", () => {
  const read = waiting(3, 4).next();
  read.bring(1, [], forMail);
  assertEquals([3, 4].map((n) => read.bring(n)), ["book mail", "book mail"]);
});

Deno.test("a reset for all sinks leaves only what it has sent since", () => {
  const forAll = { id: 1, sinks: undefined };
  for (const isToldFirst of [true, false]) {
    const read = waiting(2, 3);
    if (isToldFirst) {
      read.trail.reset(forAll);
      assertEquals(nextGets(read, 2, 3), [everywhere, everywhere]);
    }
    for (const n of [1, 2]) read.bring(n, ["book"], forAll);
    if (!isToldFirst) read.trail.reset(forAll);
    assertEquals(nextGets(read, 1, 2, 3), ["book", "book", everywhere]);
    read.trail.reset({ id: 2, sinks: undefined });
    assertEquals(nextGets(read, 1, 2), [everywhere, everywhere]);
  }
});

Deno.test("a reset for all sinks ends an inherited trail", () => {
  const read = waiting(1).next();
  read.trail.reset({ id: 1, sinks: undefined });
  assertEquals(read.bring(1), everywhere);
});

Deno.test("a reset for one sink finds its place among records that were sent twice", () => {
  const read = waiting(2, 3);
  read.trail.reset(forMail);
  for (const n of [1, 2, 2, 3]) read.bring(n, [], forMail);
  const next = read.next();
  assertEquals(
    [1, 2, 2, 3].map((n, at) =>
      next.bring(n, [], at < 2 ? forMail : undefined)
    ),
    ["", "", "book", "book"],
  );
});

Deno.test("the later records of a batch tell at which of two equal ones a read begins", () => {
  const trail = [1, 2, 1, 3];
  assertEquals(
    [[1, 2], [1, 3, 4], [1], [1, 4], [2, 4], [4]].map((it) =>
      startIn(trail, it)
    ),
    [0, 2, -1, -1, 1, -1],
  );
});

Deno.test("a settled record of a reset is not taken for one from before it", () => {
  const read = waiting(3);
  read.bring(4);
  read.bring(1, [], { id: 1, sinks: undefined });
  assertEquals(nextGets(read, 1, 2), ["", everywhere]);
});
