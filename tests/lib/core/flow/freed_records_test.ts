/** An operator frees waiting records by an edit or a replay, beside a healthy branch and a second reader. */
import { assert, assertEquals, assertRejects } from "@std/assert";
import { readPipelines } from "../../../../lib/pipelines/files/pipeline_file.ts";
import { Code } from "../../../../lib/base/errors.ts";
import type { CompiledPipeline } from "../../../../lib/core/topology/types.ts";
import { FlowWorld } from "../../../fixtures/flow/flow_world.ts";
import { validPipeline } from "../../../fixtures/flow/pipelines.ts";
import {
  passesOn,
  type Service,
  writesAll,
} from "../../../fixtures/flow/world_services.ts";
import { order, orders } from "../../../fixtures/flow/world_source.ts";
import { testSeeds } from "../../../fixtures/test_seed.ts";

const all = Array.from({ length: 100 }, (_, at) => at + 1);
const fork = "in -> mail, in -> book";

/** Has the stages that `edges` names. `book` has the options of that stage. */
function pipeline(book: string, edges = fork, id = "orders"): CompiledPipeline {
  const stages = Object.entries({
    in: "source: orders",
    fresh: "dedupe: { key: key, within: 1h }",
    check: "transform: check",
    mail: "sink: mail",
    audit: "sink: audit",
    book: `sink: book, ${book}`,
  }).filter(([name]) => edges.includes(name)).map(([name, rest]) =>
    `{ id: ${name}, ${rest} }`
  );
  const text = `id: ${id}\nstages: [${stages}]\nedges: [${edges}]`;
  return validPipeline(readPipelines("shop.yaml", text)[0]!.config);
}

class Shop extends FlowWorld {
  readonly input = this.source();
  readonly booked: number[] = [];
  error = Code.Internal;
  fails: (n: number) => boolean = (n) => n === 3;

  constructor(seed = 1) {
    super({}, seed);
    this.serve("mail", writesAll);
    this.serve("audit", writesAll);
    this.serve("book", this.#book);
    this.flow.setPipeline(pipeline("", "in -> audit", "audit"));
  }

  readonly #book: Service = (records) => {
    const numbers = records.map(({ id }) => Number(id.sequenceNumber));
    if (numbers.some(this.fails)) return { error: this.error, afterMs: 20 };
    this.booked.push(...numbers);
    return writesAll(records);
  };

  start(book: string, edges?: string): void {
    this.flow.setPipeline(pipeline(book, edges));
    this.input.push(orders(1, all.length));
    this.time.pass(20_000);
    assert(this.input.acks.length < all.length, "no record waits");
  }

  edit(book: string, edges?: string): void {
    this.flow.setPipeline(pipeline(book, edges));
    this.time.pass(600_000);
  }

  got(service: string): readonly number[] {
    return this.sequencesOf(service).flat();
  }

  assertUnharmed(): void {
    assertEquals(this.input.acks.length, all.length, "acks");
    assertEquals([this.got("mail"), this.got("audit")], [all, all]);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.flow.close();
  }
}

const slowly = "retry: { initial_backoff: 1h }";
const edits: readonly [before: string, after: string, Code, bad: number[]][] = [
  ["on_error: block", "on_error: dead_letter", Code.Internal, [3]],
  ["", "on_error: dead_letter", Code.Internal, all],
  ["", "on_unavailable: dead_letter", Code.Unavailable, all],
  [slowly, "on_unavailable: dead_letter", Code.Unavailable, all],
  [slowly, "on_error: dead_letter", Code.Internal, [3]],
];

for (const [before, after, error, bad] of edits) {
  Deno.test(`an edit from "${before}" to "${after}" frees the records, and repeats none`, async () => {
    await using shop = new Shop();
    shop.error = error;
    shop.fails = (n) => bad.includes(n);
    shop.start(before);
    shop.edit(after);
    assertEquals(shop.deadSequences, bad);
    assertEquals(shop.booked, all.filter((n) => !bad.includes(n)));
    shop.assertUnharmed();
  });
}

for (const seed of testSeeds(10)) {
  Deno.test(`edits of policies at any moment leave each record in one place, seed ${seed}`, async () => {
    await using shop = new Shop(seed);
    const policies = ["", "on_error: block", "on_error: dead_letter"];
    shop.fails = (n) => n % 7 === 3;
    shop.start("on_error: block");
    for (let turn = 1; turn <= 40; turn++) {
      const policy = policies[Math.floor(shop.random() * policies.length)];
      shop.flow.setPipeline(
        pipeline(`retry: { initial_backoff: ${turn}ms }, ${policy}`),
      );
      shop.time.pass(shop.random() * 200);
    }
    shop.edit("on_error: dead_letter");
    assertEquals(shop.deadSequences, all.filter(shop.fails));
    assertEquals(shop.booked, all.filter((n) => !shop.fails(n)));
    shop.assertUnharmed();
  });
}

Deno.test("a dedupe stage passes the copy of a dead letter after an edit", async () => {
  await using shop = new Shop();
  shop.error = Code.InvalidArgument;
  for (const book of ["", "on_error: dead_letter"]) {
    shop.edit(book, "in -> fresh -> book");
  }
  shop.input.push([3, 4, 5].map((n) => order(n, { key: Uint8Array.of(97) })));
  shop.time.pass(60_000);
  assertEquals([shop.deadSequences, shop.booked], [[3], [4]]);
});

Deno.test("an edit of other options frees a record too, and repeats nothing", async () => {
  await using shop = new Shop();
  shop.start("on_error: block");
  shop.edit("on_error: dead_letter, parallelism: 2");
  shop.input.push(orders(101, 200));
  shop.time.pass(60_000);
  assertEquals([shop.got("mail").length, shop.got("audit").length], [200, 200]);
});

/** The store has record 1 and is full. Record 2 waits for room, and holds the queues before it. */
function fullShop(): Shop {
  const shop = new Shop();
  shop.serve("check", passesOn);
  shop.lettersMax = 1;
  shop.fails = (n) => n <= 2;
  shop.start(
    "on_error: dead_letter, batch: { max_records: 1 }, queue_records: 5",
    "in -> mail, in -> check -> book",
  );
  return shop;
}

for (const stageId of ["book", "check"]) {
  Deno.test(`a replay at "${stageId}" passes a stage that waits for room`, async () => {
    await using shop = fullShop();
    shop.fails = () => false;
    const outcome = shop.replayOne({
      ...shop.letters[0]!,
      letterId: "1",
      stageId,
    });
    shop.time.pass(1_000);
    assert(shop.booked.includes(1));
    assertEquals(await outcome, { kind: "settled" });
    shop.letters.pop();
    shop.time.pass(60_000);
    assertEquals(shop.deadSequences, [2]);
    assertEquals(
      shop.booked.toSorted((a, b) => a - b),
      all.filter((n) => n !== 2),
    );
    shop.assertUnharmed();
  });
}

Deno.test("a replay is refused if its failed part finds no room", async () => {
  await using shop = fullShop();
  const outcome = shop.replayOne({ ...shop.letters[0]!, letterId: "1" });
  shop.time.pass(60_000);
  await assertRejects(() => outcome, Error, "full");
});
