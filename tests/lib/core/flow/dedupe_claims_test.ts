/**
 * A dedupe stage in three flows, whose questions and answers take random times. Each letter of a payload is a key.
 * A record is written as its key and its router: "a1".
 */
import { assert, assertEquals } from "@std/assert";
import { readPipelines } from "../../../../lib/pipelines/files/pipeline_file.ts";
import { Code, ConveyorError } from "../../../../lib/base/errors.ts";
import { FlowWorld } from "../../../fixtures/flow/flow_world.ts";
import { validPipeline } from "../../../fixtures/flow/pipelines.ts";
import { passesOn, writesAll } from "../../../fixtures/flow/world_services.ts";
import { order } from "../../../fixtures/flow/world_source.ts";
import { seededRandom } from "../../../fixtures/seeded_random.ts";
import { testSeeds } from "../../../fixtures/test_seed.ts";

const bytes = (text: string) => new TextEncoder().encode(text);
const keyOf = ({ payload }) => new TextDecoder().decode(payload);
const plain = "orders -> new -> archive";
const split = "orders -> split -> new -> archive";

/** Turns "a" into "b", and "b" into "a". */
const swaps = (records) =>
  passesOn(
    records.map((record) => ({
      ...record,
      payload: bytes(keyOf(record) === "a" ? "b" : "a"),
    })),
  );

class Router extends FlowWorld {
  readonly input = this.source();
  isDown = false;
  refuses = false;
  sent = 0;
  readonly mailed: string[] = [];

  constructor(readonly id: number, written: string[]) {
    super({}, id);
    this.serve("same", passesOn);
    this.serve("mask", passesOn);
    this.serve("swap", swaps);
    this.serve("mail", (records) => {
      this.mailed.push(...records.map(keyOf));
      return writesAll(records);
    });
    this.serve("split", (records) => ({
      results: records.map((record) => ({
        originalId: record.id,
        status: 1,
        outputRecords: [...keyOf(record)].map((key) => ({
          ...record,
          payload: bytes(key),
        })),
      })),
    }));
    this.serve("archive", (records) => {
      if (this.isDown) return { error: Code.Unavailable, noAnswer: "unsent" };
      if (this.refuses) return { error: Code.InvalidArgument };
      written.push(...records.map((record) => keyOf(record) + id));
      return writesAll(records);
    });
  }

  edit(edges: string): void {
    const dedupe = "dedupe: { key: text, within: 1h }";
    const stages = Object.entries({
      orders: "source: orders",
      new: dedupe,
      again: dedupe,
      split: "transform: split",
      same: "transform: same",
      mask: "transform: mask",
      swap: "transform: swap",
      archive: "sink: archive",
      mail: "sink: mail",
    }).filter(([id]) => edges.includes(id))
      .map(([id, work]) => `{ id: ${id}, ${work} }`);
    const text = `{ id: p, stages: [${stages}], edges: [${edges}] }`;
    this.flow.setPipeline(validPipeline(readPipelines("p", text)[0].config));
  }

  send(keys: string, partition = this.id): void {
    this.input.push(
      keys.split(" ").map((key) =>
        order(++this.sent, { partition, payload: bytes(key) })
      ),
    );
  }
}

class Cluster {
  readonly written: string[] = [];
  readonly routers = [1, 2, 3].map((id) => new Router(id, this.written));
  readonly random: () => number;
  isCut = false;
  questions = 0;
  #messages: (() => void)[] = [];

  constructor(edges = plain, seed = 1) {
    this.random = seededRandom(seed);
    for (const router of this.routers) {
      router.edit(edges);
      router.askOthers = (question) => ({
        then: (answered, failed) =>
          this.#ask(router, question, answered, failed),
      });
    }
  }

  /** In each step, a message has an even chance to arrive. */
  pass(steps = 400, ms = 50): void {
    for (let step = 0; step < steps; step++) {
      for (const arrive of this.#messages.splice(0)) {
        if (this.random() < 0.5) arrive();
        else this.#messages.push(arrive);
      }
      for (const { time } of this.routers) time.pass(ms);
    }
  }

  /** Checks that all is acked, and that no memory is held. */
  assertSettled(): void {
    this.pass();
    for (const { input, flow, sent } of this.routers) {
      assertEquals(input.outcomes(), Array(sent).fill("Accepted"));
      assertEquals([flow.inFlight.records, flow.inFlight.bytes], [0, 0]);
    }
  }

  assertEnd(written: string): void {
    this.assertSettled();
    assertEquals(this.written.join(" "), written);
  }

  #ask(asker: Router, question, answered, failed): void {
    this.questions++;
    const answers = [];
    for (const other of this.routers.filter((each) => each !== asker)) {
      this.#messages.push(() => {
        const table = other.keys.get(question.stageId);
        const goesFirst = asker.id < other.id;
        answers.push(other.flow.answerKeys(question, table, goesFirst));
        if (answers.length < 2) return;
        this.#messages.push(() =>
          this.isCut
            ? failed(new ConveyorError(Code.Unavailable, "no answer"))
            : answered(answers)
        );
      });
    }
  }
}

Deno.test("a key that has passed at one router is dropped at the others, until its first time is over", () => {
  const cluster = new Cluster(), [one, two] = cluster.routers;
  one.send("a b");
  cluster.pass(60, 30_000);
  two.send("a c");
  cluster.pass(70, 30_000);
  two.send("a c");
  cluster.assertEnd("a1 b1 c2 a2");
});

Deno.test("a router asks once about a key of another router, however many copies it has", () => {
  const cluster = new Cluster(), [one, two] = cluster.routers;
  one.send("a");
  cluster.pass();
  two.send(Array(50).fill("a").join(" "));
  cluster.assertEnd("a1");
  assertEquals(cluster.questions, 2);
});

Deno.test("a copy gets no ack while another router has its key in flight, and replaces a dead letter", () => {
  const cluster = new Cluster(), [one, , three] = cluster.routers;
  three.isDown = true;
  three.send("a");
  cluster.pass();
  one.send("a b");
  cluster.pass();
  assertEquals([cluster.written, one.input.outcomes()], [["b1"], ["Accepted"]]);
  assertEquals(one.flow.report("p").stages.get("new").buffered, 1);
  Object.assign(three, { isDown: false, refuses: true });
  cluster.pass();
  cluster.assertEnd("b1 a1");
});

Deno.test("a retry of the first record passes at another router", () => {
  const cluster = new Cluster(), [one, two] = cluster.routers;
  one.send("a", 0);
  cluster.pass();
  two.send("a a", 0);
  cluster.assertEnd("a1 a2");
});

Deno.test("a replayed dead letter is dropped if its key has arrived through another router", () => {
  const cluster = new Cluster(), [one, two] = cluster.routers;
  one.refuses = true;
  one.send("a b");
  cluster.pass();
  one.refuses = false;
  two.send("a");
  cluster.pass();
  for (const [n, letter] of one.letters.entries()) {
    const record = letter.record.slice(), letterId = `${n}`;
    void one.replayOne({ ...letter, record, letterId, stageId: undefined });
  }
  cluster.assertEnd("a2 b1");
});

Deno.test("records wait in order while a router does not answer, and the stage says why", () => {
  const cluster = new Cluster(), [one] = cluster.routers;
  const trouble = () => one.flow.report("p").stages.get("new").trouble?.message;
  cluster.isCut = true;
  for (const keys of ["a b", "", "c"]) {
    one.send(keys);
    cluster.pass(50);
  }
  assertEquals([cluster.written, trouble()], [[], "no answer"]);
  cluster.isCut = false;
  cluster.assertEnd("a1 b1 1 c1");
  assertEquals(trouble(), undefined);
});

Deno.test("a rejected record leaves no claim", () => {
  const cluster = new Cluster(), [one, two] = cluster.routers;
  one.send("a a");
  one.time.pass(50);
  one.flow.giveUpPipeline("p");
  two.send("a");
  cluster.pass();
  assertEquals(one.input.outcomes(), ["Rejected", "Rejected"]);
  assertEquals([cluster.written, one.flow.inFlight.bytes], [["a2"], 0]);
});

Deno.test("a waiting record that another router has settled leaves the stage", () => {
  const cluster = new Cluster(), [one, two] = cluster.routers;
  cluster.isCut = true;
  const gone = one.source();
  gone.push([order(1, { partition: 9, payload: bytes("a") })]);
  cluster.pass(50);
  gone.session.close();
  one.committed.set("orders/9", 1n);
  one.flow.positionChanged("orders", 9);
  cluster.pass(50);
  assertEquals(one.flow.inFlight.records, 0);
  cluster.isCut = false;
  two.send("a");
  cluster.assertEnd("a2");
});

Deno.test("each key passes once if routers get it at the same time, also in split records", () => {
  const graphs = [plain, split, "orders -> split -> new -> again -> archive"];
  for (const seed of testSeeds(12)) {
    const edges = graphs[seed % 3], cluster = new Cluster(edges, seed);
    const below = (count: number) => Math.floor(cluster.random() * count);
    const sent = new Set<string>();
    for (let step = 0; step < 60; step++) {
      const key = () => String.fromCharCode(0x100 + step + below(5));
      cluster.isCut = below(10) === 0;
      for (const router of cluster.routers) {
        const keys = edges === plain ? [key()] : [key(), key(), key()];
        for (const each of keys) sent.add(each);
        router.isDown = below(8) === 0;
        router.send(keys.join(""));
        cluster.pass(below(3));
      }
    }
    cluster.isCut = false;
    for (const router of cluster.routers) router.isDown = false;
    cluster.pass(2_000);
    cluster.assertSettled();
    const arrived = cluster.written.map(([key]) => key);
    assertEquals(arrived.sort(), [...sent].sort(), `seed ${seed}`);
  }
});

Deno.test("edits, outages and dead letters at several routers lose no key", () => {
  const graphs = [split, "orders -> split -> same -> new -> archive"];
  for (const seed of testSeeds(4)) {
    const cluster = new Cluster(split, seed), sent = new Set<string>();
    const below = (count: number) => Math.floor(cluster.random() * count);
    cluster.routers[0].refuses = true;
    for (let step = 0; step < 40; step++) {
      const key = () => String.fromCharCode(0x100 + step + below(5));
      for (const router of cluster.routers) {
        const keys = [key(), key()];
        if (!router.refuses) keys.forEach((each) => sent.add(each));
        if (below(10) === 0) router.edit(graphs[below(2)]);
        router.isDown = below(4) === 0;
        router.send(keys.join(""));
        cluster.pass(below(4));
      }
    }
    for (const router of cluster.routers) router.isDown = false;
    cluster.pass(2_000);
    cluster.assertSettled();
    const arrived = new Set(cluster.written.map(([key]) => key));
    assert(sent.isSubsetOf(arrived), `seed ${seed}`);
  }
});

Deno.test("each key reaches each sink once if records start again during edits", () => {
  const graphs = [
    "new -> archive, new -> mail",
    "new -> mask -> archive, new -> mail",
    "new -> mask -> archive, mask -> mail",
    "new -> mask -> again -> archive, new -> mail",
  ];
  for (const seed of testSeeds(6)) {
    const starts = seed % 2
      ? ["orders", "orders -> same"]
      : ["orders -> split", "orders -> split -> same"];
    const cluster = new Cluster(`${starts[0]} -> ${graphs[0]}`, seed);
    const below = (count: number) => Math.floor(cluster.random() * count);
    const sent = new Set<string>();
    for (let step = 0; step < 40; step++) {
      const key = () => String.fromCharCode(0x100 + step + below(5));
      const isEdited = below(4) === 0;
      const edges = `${starts[below(2)]} -> ${graphs[below(4)]}`;
      cluster.isCut = below(6) === 0;
      for (const router of cluster.routers) {
        const keys = seed % 2 ? [key()] : [key(), key()];
        for (const each of keys) sent.add(each);
        if (isEdited) router.edit(edges);
        router.isDown = below(2) === 0;
        router.send(keys.join(""));
        cluster.pass(below(6));
      }
    }
    cluster.isCut = false;
    for (const router of cluster.routers) router.isDown = false;
    cluster.pass(2_000);
    cluster.assertSettled();
    const archived = cluster.written.map(([key]) => key);
    const mailed = cluster.routers.flatMap(({ mailed }) => mailed);
    for (const arrived of [archived, mailed]) {
      assertEquals(
        arrived.sort().join(""),
        [...sent].sort().join(""),
        `seed ${seed}`,
      );
    }
  }
});

Deno.test("a record that has come back to the stage keeps its key through a second edit", () => {
  const cluster = new Cluster(), [one, two] = cluster.routers;
  one.isDown = true;
  one.send("a");
  cluster.pass();
  two.send("a");
  cluster.isCut = true;
  for (const sink of ["archive", "mask -> archive"]) {
    one.edit(`orders -> same -> new -> ${sink}`);
    cluster.pass();
  }
  one.isDown = cluster.isCut = false;
  cluster.assertEnd("a1");
});

Deno.test("records that get each other's keys from an edit do not wait for each other", () => {
  const cluster = new Cluster(), [one, two] = cluster.routers;
  one.isDown = two.isDown = true;
  one.send("a");
  two.send("b");
  cluster.pass();
  for (const router of cluster.routers) {
    router.edit("orders -> swap -> new -> archive");
    router.isDown = false;
  }
  cluster.assertSettled();
  assertEquals(cluster.written.sort(), ["a2", "b1"]);
});
