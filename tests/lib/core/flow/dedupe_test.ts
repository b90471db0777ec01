/** A dedupe stage in the flow. A record is written as its key and its number: "a1". */
import { assert, assertEquals } from "@std/assert";
import { readPipelines } from "../../../../lib/pipelines/files/pipeline_file.ts";
import { Code } from "../../../../lib/base/errors.ts";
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
      split: "transform: split",
      same: "transform: same",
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
