/** One command moves a branch between the readers of a source, while records wait for it. */
import { assertEquals } from "@std/assert";
import { readPipelines } from "../../../../lib/pipelines/files/pipeline_file.ts";
import { Code } from "../../../../lib/base/errors.ts";
import { FlowWorld } from "../../../fixtures/flow/flow_world.ts";
import { validPipeline } from "../../../fixtures/flow/pipelines.ts";
import { writesAll } from "../../../fixtures/flow/world_services.ts";
import { orders, WorldSource } from "../../../fixtures/flow/world_source.ts";

const all = Array.from({ length: 20 }, (_, at) => at + 1);

/** By pipeline: its sinks as "SERVICE" or "ID=SERVICE". Undefined stops it. */
type Readers = Record<string, readonly string[] | undefined>;

class Shop extends FlowWorld {
  readonly away: Set<string>;
  readonly #stored: Map<string, number[]> = new Map();
  input = this.source();
  callMs = 5;

  constructor(away: readonly string[], readers: Readers) {
    super();
    this.away = new Set(away);
    for (const name of ["bill", "mail", "index", "audit", "bill2", "index2"]) {
      this.serve(name, (records) => {
        if (this.away.has(name)) {
          return { error: Code.Unavailable, noAnswer: "unsent" };
        }
        const numbers = records.map(({ id }) => Number(id.sequenceNumber));
        this.got(name).push(...numbers);
        const afterMs = name === "index" ? this.callMs : 5;
        return { ...writesAll(records), afterMs };
      });
    }
    this.apply(readers);
  }

  push(ms = 5_000): void {
    this.input.push(orders(1, all.length));
    this.time.pass(ms);
  }

  apply(readers: Readers): void {
    const release = this.flow.holdSources();
    for (const [id, sinks] of Object.entries(readers)) {
      if (sinks) this.flow.setPipeline(readerOf(id, sinks));
      else void this.flow.removePipeline(id);
    }
    release();
  }

  recover(): void {
    this.time.pass(1_000);
    this.away.clear();
    this.time.pass(600_000);
    assertEquals(this.input.outcomes(), all.map(() => "Accepted"));
  }

  got(service: string): number[] {
    return this.#stored.getOrInsert(service, []);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.flow.close();
  }
}

function readerOf(id: string, sinks: readonly string[]) {
  const parts = sinks.map((it) => it.split("="));
  const stages = parts.map(([id, sink = id]) => ({
    id,
    sink,
    batch: { max_records: 2 },
    parallelism: 1,
  }));
  const text = JSON.stringify({
    id,
    stages: [{ id: "in", source: "orders" }, ...stages],
    edges: parts.map(([id]) => `in -> ${id}`),
  });
  return validPipeline(readPipelines("shop.yaml", text)[0]!.config);
}

Deno.test("a new reader gets the waiting records of its branch, and no sink gets a repeat", async () => {
  await using shop = new Shop(["index"], {
    shop: ["bill", "mail", "index"],
    audit: ["audit"],
  });
  shop.push();
  shop.apply({ shop: ["bill"], search: ["out=index", "send=mail"] });
  shop.recover();
  assertEquals([shop.got("index"), shop.got("audit")], [all, all]);
  assertEquals([shop.got("bill"), shop.got("mail")], [all, all]);
});

Deno.test("an old reader that gets a branch repeats nothing at its other sink", async () => {
  await using shop = new Shop(["index"], {
    shop: ["bill", "index"],
    audit: ["audit"],
  });
  shop.push();
  shop.apply({ audit: ["audit", "index"], shop: ["bill"] });
  shop.recover();
  assertEquals([shop.got("index"), shop.got("audit")], [all, all]);
});

for (const id of ["", "out="]) {
  Deno.test(`a record that waits in two readers enters each once, after a swap of ${id ? "targets" : "stages"}`, async () => {
    const [bill, index] = [[`${id}bill`], [`${id}index`]];
    await using shop = new Shop(["bill", "index"], { a: bill, b: index });
    shop.push();
    shop.apply({ a: index, b: bill });
    shop.recover();
    assertEquals([shop.got("bill"), shop.got("index")], [all, all]);
  });
}

Deno.test("a sink that is down gets its records after two readers have swapped their targets", async () => {
  await using shop = new Shop(["index"], { a: ["out=bill"], b: ["out=index"] });
  shop.push();
  shop.apply({ a: ["out=index"], b: ["out=bill"] });
  shop.recover();
  assertEquals([shop.got("index"), shop.got("bill")], [all, all]);
});

Deno.test("new targets for two readers repeat nothing in the healthy one", async () => {
  await using shop = new Shop(["index"], { a: ["out=bill"], b: ["out=index"] });
  shop.push();
  shop.apply({ a: ["out=bill2"], b: ["out=index2"], c: ["audit"] });
  shop.recover();
  assertEquals(["index2", "bill2", "audit"].map((it) => shop.got(it)), [
    all,
    [],
    [],
  ]);
});

Deno.test("readers that pause and resume together repeat nothing in the healthy one", async () => {
  const readers = { a: ["bill"], b: ["index"] };
  await using shop = new Shop(["index"], readers);
  shop.push();
  shop.apply({ a: undefined, b: undefined });
  shop.apply(readers);
  shop.recover();
  assertEquals([shop.got("bill"), shop.got("index")], [all, all]);
});

const laterCommands: Record<string, Readers> = {
  "moves on": { search: ["audit"], last: ["index"] },
  "gets a successor": { search: undefined, last: ["index"] },
};
for (const [name, readers] of Object.entries(laterCommands)) {
  Deno.test(`a backlog reaches its branch, which ${name} before the restart`, async () => {
    await using shop = new Shop([], { shop: ["bill", "index"] });
    shop.callMs = 3_000;
    shop.push(100);
    shop.apply({ shop: ["bill", "index"] });
    shop.apply({ shop: ["bill"], search: ["index"] });
    shop.apply(readers);
    shop.recover();
    assertEquals(shop.got("index"), all);
  });
}

Deno.test("a reader with a backlog keeps its order when it inherits records", async () => {
  await using shop = new Shop(["mail"], { a: ["bill", "mail"], b: ["index"] });
  shop.callMs = 3_000;
  shop.push(1_000);
  shop.apply({ a: ["bill"], b: ["index", "mail"] });
  shop.recover();
  assertEquals(shop.got("mail"), all);
  assertEquals(shop.got("index"), all);
});

Deno.test("a record that was pushed for one pipeline enters no other", async () => {
  await using shop = new Shop(["index"], { shop: ["bill", "index"] });
  shop.input = new WorldSource(shop.flow, { pipelineId: "shop" });
  shop.push();
  shop.apply({ shop: ["mail", "index2"], other: ["audit"] });
  shop.recover();
  assertEquals([shop.got("index2"), shop.got("audit")], [all, []]);
});
