/** A dedupe stage in the flow. A record is written as its key and its number: "a1". */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { RecordState } from "../../../../proto/messages/trace.ts";
import { readPipelines } from "../../../../lib/pipelines/files/pipeline_file.ts";
import { Code } from "../../../../lib/base/errors.ts";
import { digestBytes } from "../../../../lib/core/dedupe/key_questions.ts";
import { KeyTable } from "../../../../lib/core/dedupe/key_table.ts";
import { FlowWorld } from "../../../fixtures/flow/flow_world.ts";
import { validPipeline } from "../../../fixtures/flow/pipelines.ts";
import {
  passesOn,
  type SeenRecord,
  type Service,
  writesAll,
} from "../../../fixtures/flow/world_services.ts";
import { order } from "../../../fixtures/flow/world_source.ts";
import { testSeeds } from "../../../fixtures/test_seed.ts";

const bytes = (text: string) => new TextEncoder().encode(text);
const keyOf = ({ payload }: SeenRecord) => new TextDecoder().decode(payload);
const nameOf = (record: SeenRecord) => keyOf(record) + record.id.sequenceNumber;

/** Makes one record of each letter. */
const splits: Service = (records) => ({
  results: records.map((record) => ({
    originalId: record.id,
    status: 1,
    outputRecords: [...keyOf(record)].map((key) => ({
      ...record,
      payload: bytes(key),
    })),
  })),
});

/** Turns "a" into "b", and "b" into "a". */
const swaps = (records) =>
  passesOn(
    records.map((record) => ({
      ...record,
      payload: bytes(keyOf(record) === "a" ? "b" : "a"),
    })),
  );

class World extends FlowWorld {
  readonly input = this.source();
  readonly written: string[] = [];
  isDown = false;
  refused: (name: string) => boolean = () => false;
  #next = 1;

  constructor(edges = "orders -> new -> archive", seed = 1) {
    super({}, seed);
    this.serve("split", splits);
    this.serve("same", passesOn);
    this.serve("swap", swaps);
    this.serve("other", writesAll);
    this.serve("archive", (records) => {
      if (this.isDown) return { error: Code.Unavailable, noAnswer: "unsent" };
      if (records.map(nameOf).some(this.refused)) {
        return { error: Code.InvalidArgument };
      }
      this.written.push(...records.map(nameOf));
      return writesAll(records);
    });
    this.edit(edges);
  }

  edit(edges: string): void {
    const dedupe = "dedupe: { key: text, within: 1h }";
    const stages = Object.entries({
      orders: "source: orders",
      new: dedupe,
      again: dedupe,
      small: "dedupe: { key: text, within: 1h, max_keys: 2 }",
      split: "transform: split",
      same: "transform: same",
      swap: "transform: swap",
      archive: "sink: archive, queue_records: 5, batch: { max_records: 5 }",
      lossy: "sink: archive, on_unavailable: drop",
      other: "sink: other",
    }).filter(([id]) => edges.includes(id))
      .map(([id, work]) => `{ id: ${id}, ${work} }`);
    const text = `{ id: p, stages: [${stages}], edges: [${edges}] }`;
    this.flow.setPipeline(validPipeline(readPipelines("p", text)[0]!.config));
  }

  /** Sends one batch, and lets some time pass. */
  send(keys: string, ms = 60_000): void {
    this.input.push(
      keys.split(" ").map((key) =>
        order(this.#next++, { payload: bytes(key) })
      ),
    );
    this.time.pass(ms);
  }

  /** Checks that all is acked, and that no memory is held. */
  assertEnd(written: string): void {
    this.time.pass(60_000);
    assertEquals(this.written.join(" "), written);
    assertEquals(this.input.outcomes(), Array(this.#next - 1).fill("Accepted"));
    assertEquals(
      [this.flow.inFlight.records, this.flow.inFlight.bytes],
      [0, 0],
    );
  }

  /** Replays the first dead letter. */
  replay(stageId: string | undefined): void {
    const letter = this.letters[0]!;
    const record = letter.record.slice();
    void this.replayOne({ ...letter, record, letterId: "1", stageId });
    this.time.pass(60_000);
  }
}

Deno.test("dedupe drops duplicates until the time of the first record is over", () => {
  const world = new World();
  world.send("a b a", 1_800_000);
  world.send("b c", 1_801_000);
  world.send("b c");
  world.assertEnd("a1 b2 c5 b6");
  const { processed, filtered } = world.flow.report("p")!.stages.get("new")!;
  assertEquals([processed, filtered], [7, 3]);
});

Deno.test("dedupe lets records without a key pass, and counts them", () => {
  const world = new World();
  world.send(" ");
  world.assertEnd("1 2");
  assertEquals(world.flow.report("p")!.stages.get("new")!.errors, 2);
});

Deno.test("dedupe acks no duplicate while its first record is in flight", () => {
  const world = new World();
  world.isDown = true;
  world.send("a");
  world.send("a");
  assertEquals(world.input.acks, []);
  assertEquals(world.flow.report("p")!.stages.get("new")!.buffered, 1);
  world.isDown = false;
  world.assertEnd("a1");
});

Deno.test("dedupe remembers no key of a rejected record, and rejects its duplicates too", () => {
  const world = new World();
  world.isDown = true;
  world.send("a a");
  world.flow.giveUpPipeline("p");
  assertEquals(world.input.outcomes(), ["Rejected", "Rejected"]);
  assertEquals(world.flow.report("p")!.stages.get("new")!.buffered, 0);
  world.isDown = false;
  world.input.push([order(1, { partition: 1, payload: bytes("a") })]);
  world.time.pass(60_000);
  assertEquals(world.written, ["a1"]);
});

Deno.test("dedupe lets the next duplicate take the place of a dead letter", () => {
  const world = new World();
  world.refused = (name) => ["a1", "a3"].includes(name);
  world.send("a b a a a");
  assertEquals(world.deadSequences, [1, 3]);
  world.refused = () => false;
  world.replay(undefined);
  world.assertEnd("b2 a4");
});

Deno.test("dedupe looks at each duplicate of a refused key only twice", () => {
  const world = new World();
  const { prototype } = KeyTable, { ownerOf } = prototype;
  let looks = 0;
  prototype.ownerOf = function (...given) {
    looks++;
    return ownerOf.apply(this, given);
  };
  try {
    world.refused = (name) => name !== "a20";
    world.send(Array(25).fill("a").join(" "));
    world.assertEnd("a20");
  } finally {
    prototype.ownerOf = ownerOf;
  }
  assertEquals(world.letters.length, 19);
  assert(looks <= 2 * 25, `${looks}`);
});

Deno.test("dedupe lets a replayed dead letter pass", () => {
  for (const stageId of [undefined, "archive"]) {
    const world = new World();
    world.refused = () => true;
    world.send("a");
    world.refused = () => false;
    world.replay(stageId);
    world.assertEnd("a1");
  }
});

Deno.test("dedupe ignores a dead letter of another branch, and lets its retry pass", () => {
  const world = new World("orders -> new -> other, orders -> archive");
  world.refused = (name) => name === "a1";
  world.send("a a");
  assertEquals(world.sequencesOf("other"), [[1]]);
  world.refused = () => false;
  world.replay(undefined);
  assertEquals(world.sequencesOf("other"), [[1], [1]]);
});

Deno.test("dedupe keeps its keys over an edit, and loses no record that starts again", () => {
  const world = new World();
  world.send("a");
  world.isDown = true;
  world.send("b b a");
  world.edit("orders -> same -> new -> archive");
  world.time.pass(60_000);
  world.isDown = false;
  world.send("a b c");
  world.assertEnd("a1 b2 c7");
});

Deno.test("dedupe compares the parts of split records", () => {
  const world = new World("orders -> split -> new -> archive");
  world.send("aba bc cad");
  world.assertEnd("a1 b1 c2 d3");
});

Deno.test("dedupe keeps the stages before it within the queue of the stage behind it", () => {
  const world = new World("orders -> same -> new -> archive");
  world.isDown = true;
  world.send([..."abcdefghijklmnopqrstuvwxyz"].join(" "));
  assert(world.flow.report("p")!.stages.get("archive")!.buffered <= 10);
});

Deno.test("dedupe loses no key and never hangs under random outages, edits and dead letters", () => {
  const graphs = [
    "orders -> split -> new -> archive",
    "orders -> split -> new -> again -> archive",
    "orders -> again -> other, orders -> split -> new -> archive",
    "orders -> split -> new -> archive, split -> same -> new",
  ];
  for (const seed of testSeeds(10)) {
    const world = new World(graphs[seed % graphs.length], seed);
    const below = (count: number) => Math.floor(world.random() * count);
    const letter = () => String.fromCharCode(0x100 + below(60));
    const sent: string[] = [];
    world.refused = (name) => name.endsWith("7");
    for (let step = 0; step < 40; step++) {
      if (below(5) === 0) world.isDown = !world.isDown;
      if (below(10) === 0) world.edit(graphs[below(graphs.length)]!);
      sent.push(letter() + letter());
      world.send(sent.at(-1)!, below(3) ** 10);
    }
    world.isDown = false;
    assert(
      world.time.runUntil(() => world.input.acks.length === 40),
      `${seed}`,
    );
    world.assertEnd(world.written.join(" "));
    const lost = sent.filter((_, at) => at % 10 !== 6).flatMap((keys) =>
      [...keys].filter((key) => !world.written.some(([first]) => first === key))
    );
    assertEquals(lost, [], `seed ${seed}`);
  }
});

Deno.test("dedupe remembers no key of a record that another router has settled", () => {
  const world = new World();
  world.send("b");
  world.isDown = true;
  const gone = world.source();
  gone.push(
    [...Array(12).keys()].map((n) =>
      order(n + 1, { partition: 1, payload: bytes(`k${n}`) })
    ),
  );
  world.time.pass(5_000);
  gone.session.close();
  world.committed.set("orders/1", 12n);
  world.flow.positionChanged("orders", 1);
  world.time.pass(5_000);
  world.isDown = false;
  world.time.pass(60_000);
  // The first record was in a retry, and the last one in the queue.
  world.send("k0 k11");
  world.assertEnd("b1 k02 k113");
});

Deno.test("dedupe remembers no key of a record that was dropped in an outage", () => {
  const world = new World();
  world.edit("orders -> new -> lossy");
  world.isDown = true;
  world.send("a");
  world.isDown = false;
  world.time.pass(60_000);
  world.send("a a");
  world.assertEnd("a2");
});

Deno.test("dedupe saves the keys of each batch that has arrived, in one write", () => {
  const world = new World();
  world.send("a b a");
  world.send("c");
  assertEquals(world.savedKeys, [2, 3]);
});

Deno.test("dedupe counts its duplicates for the router, and none waits at the end", () => {
  const world = new World();
  world.send("a a a b");
  assertEquals(world.flow.counters.filtered, 2);
  assertEquals(world.flow.report("p")!.stages.get("new")!.buffered, 0);
});

Deno.test("dedupe says once that records have no key", () => {
  const world = new World();
  world.send("a  ");
  assertEquals(world.warnings.map(({ message, stage }) => [message, stage]), [
    ["Record has no key and passes the dedupe stage", "new"],
  ]);
  assertMatch(
    world.flow.stageErrors("p", "new").errors[0].reason,
    /is missing or empty/,
  );
});

Deno.test("a full dedupe stage forgets its oldest keys, and says so once", () => {
  const world = new World();
  world.edit("orders -> small -> archive");
  world.send("a b");
  assertEquals(world.warnings, []);
  world.send("c");
  world.send("a c");
  world.assertEnd("a1 b2 c3 a4");
  assertEquals(world.warnings.length, 1);
  assertMatch(`${world.warnings[0].message}`, /raise max_keys/);
});

Deno.test("a reset lets its source's records pass once more, and other sources keep their keys", () => {
  for (const [sourceId, written] of [["orders", "a1 a2"], ["till", "a1"]]) {
    const world = new World();
    world.send("a");
    world.eras = [...world.eras, { number: 41, sourceIds: [sourceId] }];
    world.send("a a");
    world.send("a");
    world.assertEnd(written);
  }
});

Deno.test("a record that is in flight at a reset does not drop its resend", () => {
  const world = new World();
  world.isDown = true;
  world.send("a a");
  world.eras = [...world.eras, { number: 41, sourceIds: ["orders"] }];
  world.send("a");
  world.isDown = false;
  world.assertEnd("a1 a3");
});

Deno.test("a trace finds a duplicate that waits, also behind the heir of a dead letter", () => {
  const world = new World();
  const placesOfThird = () =>
    world.flow.find({ sourceId: "orders", partition: 0, sequenceNumber: 3n })
      .map(({ stageId, state }) => [stageId, state]);
  world.refused = (name) => (world.isDown = name === "a1");
  world.send("a a a");
  assertEquals(world.deadSequences, [1]);
  assertEquals(placesOfThird(), [["new", RecordState.Waiting]]);
  world.isDown = false;
  world.assertEnd("a2");
});

Deno.test("a duplicate with a further branch takes the place of a dead letter, and the others wait for it", () => {
  const world = new World("orders -> new -> archive, orders -> other");
  world.isDown = true;
  world.send("a");
  world.stop("other");
  world.send("a a a");
  world.refused = (name) => name === "a1";
  world.isDown = false;
  world.time.pass(60_000);
  world.serve("other", writesAll);
  world.assertEnd("a2");
});

Deno.test("an edit finds no duplicates that have ended", () => {
  const world = new World();
  world.send("a a");
  world.isDown = true;
  world.send("b");
  world.edit("orders -> same -> new -> archive");
  world.isDown = false;
  world.assertEnd("a1 b3");
});

Deno.test("dedupe lets a retry pass in a rewind, and the retry does not prolong its key", () => {
  const world = new World();
  world.send("a", 1_800_000);
  world.input.rewound = { id: 1, sinks: undefined, isUnsettled: true };
  for (const epoch of [1, 2]) {
    world.committed.clear();
    world.epochs.set("orders/0", epoch);
    world.flow.positionsChanged();
    world.input.push([order(1, { payload: bytes("a") })]);
    world.time.pass(901_000);
  }
  world.send("a");
  assertEquals(world.written, ["a1", "a1", "a1", "a2"]);
});

Deno.test("a key of another router whose time is over here takes no room", () => {
  const world = new World();
  world.edit("orders -> small -> archive");
  world.send("a");
  const known = [{ position: 0, owner: 7, ageMs: 3_600_000 }];
  world.askOthers = () => ({
    then: (answered) =>
      world.time.after(1, () => answered([{ known, busy: [] }])),
  });
  world.send("b");
  world.askOthers = undefined;
  world.send("a");
  world.assertEnd("a1 b2");
});

Deno.test("of two records that would wait for each other, one passes", () => {
  const world = new World("orders -> new -> archive, orders -> swap -> new");
  world.isDown = true;
  world.send("a b");
  world.isDown = false;
  world.assertEnd("a1 b2 a2");
});

Deno.test("dedupe remembers no key of a part that still waits at a later dedupe stage", () => {
  const world = new World("orders -> split -> new -> again -> archive");
  // Another router has the last key of each question in flight: "b" at the first stage, and "a" at the second.
  let isBusy = true;
  world.askOthers = ({ digests }) => {
    const busy = isBusy ? [digests.length / digestBytes - 1] : [];
    return {
      then: (answered) =>
        world.time.after(1, () => answered([{ known: [], busy }])),
    };
  };
  world.send("ab");
  isBusy = false;
  world.refused = (name) => name.endsWith("1");
  world.time.pass(60_000);
  world.send("a");
  world.assertEnd("a2");
});

Deno.test("the parts of a duplicate take the place of a dead letter once, also between other duplicates", () => {
  const edges = "orders -> split -> new -> archive, split -> swap -> new";
  const world = new World(edges);
  world.isDown = true;
  world.send("a");
  world.send("ab a");
  world.refused = (name) => name.endsWith("1");
  world.isDown = false;
  world.time.pass(60_000);
  world.written.sort();
  world.assertEnd("a2 b2");
});
