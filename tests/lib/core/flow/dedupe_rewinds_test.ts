/**
 * A dedupe stage behind a buffer that is read again. A record is written as its key and its idempotency key: "a1".
 * Each read gives it a new number.
 */
import { assertEquals } from "@std/assert";
import { Code } from "../../../../lib/base/errors.ts";
import type { Rewound } from "../../../../lib/core/flow/acks/inbound_batch.ts";
import { FlowWorld } from "../../../fixtures/flow/flow_world.ts";
import { writesAll } from "../../../fixtures/flow/world_services.ts";
import { linePlan } from "../../../fixtures/state/stored_plans.ts";

const bytes = (text: string) => new TextEncoder().encode(text);
const sourceId = "p/s0.from-buffer";
const rewind = (id: number, isUnsettled = false) => ({
  id,
  sinks: undefined,
  isUnsettled,
});

class World extends FlowWorld {
  readonly #input = this.source({ sourceId, batchRecords: 10 });
  readonly #names: string[] = [];
  readonly #written: string[] = [];
  refuses = false;
  isAway = false;

  constructor(source: object = { source: "shop" }) {
    super();
    this.serve("archive", (records) => {
      if (this.isAway) return { error: Code.Unavailable, noAnswer: "unsent" };
      if (this.refuses) return { error: Code.InvalidArgument };
      this.#written.push(
        ...records.map(({ id }) => this.#names[Number(id.sequenceNumber) - 1]),
      );
      return writesAll(records);
    });
    const plan = linePlan("p", [
      source,
      { dedupe: { key: "text", within: "1h" } },
      { sink: "archive" },
    ], { buffer: { disk: {} } });
    this.flow.setPipeline(plan.running.pipeline!);
  }

  /** Sends the records one by one, and returns those that arrive. */
  read(names: string, rewound?: Rewound): string {
    this.#input.rewound = rewound;
    for (const name of names.split(" ")) {
      const sequenceNumber = this.#names.push(name);
      const id = { sourceId, sequenceNumber, idempotencyKey: bytes(name[1]) };
      this.#input.push([{ id, payload: bytes(name[0]) }]);
      this.time.pass(1_000);
    }
    return this.arrived();
  }

  arrived(): string {
    return this.#written.splice(0).join(" ");
  }
}

Deno.test("each rewind brings the records that passed the first time, once", () => {
  const world = new World(), all = "a1 a1 a2 b3";
  assertEquals(world.read(all), "a1 b3");
  assertEquals(world.read(all, rewind(1)), "a1 b3");
  assertEquals(world.read(all, rewind(2)), "a1 b3");
  assertEquals(world.read("a1 b3"), "");
});

Deno.test("a rewind of forgotten keys drops no record, and no new one after it", () => {
  const world = new World();
  assertEquals(world.read("a1"), "a1");
  world.time.pass(3_600_000);
  assertEquals(world.read("a2"), "a2");
  world.time.pass(3_600_000);
  assertEquals(world.read("a1 a2", rewind(1)), "a1 a2");
  assertEquals(world.read("a3"), "a3");
});

Deno.test("a rewind learns the keys of the records that it reads for the first time", () => {
  const world = new World();
  assertEquals(world.read("a1 a1 a2", rewind(1, true)), "a1");
  assertEquals(world.read("a3"), "");
});

Deno.test("in a rewind, a copy takes the place of a dead letter", () => {
  const world = new World();
  world.read("a1 a1");
  world.refuses = true;
  world.read("a1", rewind(1));
  world.refuses = false;
  assertEquals(world.read("a1", rewind(1)), "a1");
});

Deno.test("a rewind of records in flight keeps its place before newer ones", () => {
  const world = new World();
  world.isAway = true;
  world.read("a1 a1 a2");
  world.read("a1 a1 a2", rewind(1, true));
  world.read("b3");
  world.isAway = false;
  world.time.pass(600_000);
  assertEquals(world.arrived(), "a1 a1 b3");
});

Deno.test("in a rewind, a copy waits for the record in flight, and takes the place of its dead letter", () => {
  const world = new World();
  world.isAway = true;
  world.read("a1 a1", rewind(1, true));
  world.isAway = false;
  world.refuses = true;
  world.time.pass(600_000);
  assertEquals(world.letters.length, 2);
});

Deno.test("a record that a connector has sent twice keeps its place before newer ones", () => {
  const world = new World({ connector: "generate" });
  world.isAway = true;
  world.read("a1 a1 a2 b3");
  world.isAway = false;
  world.time.pass(600_000);
  assertEquals(world.arrived(), "a1 a1 b3");
});

for (const source of [{ connector: "generate" }, { source: "shop" }]) {
  Deno.test(`a rewind keeps the order of all that passes: ${Object.keys(source)}`, () => {
    const world = new World(source);
    world.read("b2");
    world.isAway = true;
    world.read("a1 a3 b2 b2 c4", rewind(1));
    world.isAway = false;
    world.time.pass(600_000);
    const copies = "source" in source ? "b2" : "b2 b2";
    assertEquals(world.arrived(), `a1 a3 ${copies} c4`);
  });
}
