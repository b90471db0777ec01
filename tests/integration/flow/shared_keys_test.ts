/**
 * Goal: a sink that drops repeats has both outputs of a record that reaches it in two ways, and otherwise gets the
 * key of the producer. Method: each order becomes a debit and a credit, and a ledger keeps one entry for each key.
 */
import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { type Record, runOnce, Sidecar, SourceClient } from "@conveyor/grpc";
import {
  serveSink,
  serveSource,
  serveTransform,
} from "@conveyor/grpc/connector";
import type { Pipeline } from "../../../clients/forms/pipeline.ts";
import { ctl } from "../../fixtures/process/ctl.ts";
import { runInProcess } from "../../fixtures/process/in_process.ts";
import {
  numberOf,
  numbers,
  RouterSetup,
} from "../../fixtures/routers/router_setup.ts";
import { Consumer } from "../../fixtures/services/consumer.ts";
import { until } from "../../fixtures/time/until.ts";

const local = { address: "127.0.0.1:0", signals: false };
const sides = ["credit", "debit"];
const bothSides = ["credit 1", "credit 2", "debit 1", "debit 2"];
const refusal = "own_keys must be set";
const producerKeys = ["order-1", "order-2"];
const entryOf = (recordType: string) => (record: Record) => ({
  ...record,
  recordType,
});
const ordersFrom = (first: number) =>
  numbers(2).map(({ payload }, at) => ({
    id: {
      sequenceNumber: BigInt(first + at),
      idempotencyKey: new TextEncoder().encode(producerKeys[at]),
    },
    recordType: sides[at]!,
    payload,
  }));

class Ledger {
  readonly #entries = new Map<string, string>();
  writes = 0;
  readonly capacity = () => ({ exactlyOnce: true });
  readonly write = (record: Record): void => {
    const key = new TextDecoder().decode(record.id!.idempotencyKey);
    this.writes++;
    if (this.#entries.has(key)) return;
    this.#entries.set(key, `${record.recordType} ${numberOf(record)}`);
  };

  get keys(): string[] {
    return [...this.#entries.keys()].sort();
  }

  get entries(): string[] {
    return [...this.#entries.values()].sort();
  }

  serve() {
    return serveSink({ write: this.write, capacity: this.capacity }, local);
  }
}

function pipeline(
  id: string,
  through: string[],
  out: object = { sink: "book" },
  source: object = { source: "numbers" },
) {
  return {
    id,
    enabled: true,
    stages: [
      { id: "in", ...source },
      ...through.map((id) => ({ id, transform: id })),
      { id: "out", ...out },
    ],
    edges: through.map((side) => `in -> ${side} -> out`),
  };
}

/** One pipeline for each way. A later one states `own_keys`, as its refusal advises. */
function pipelinesOf(ways: string[][], out: object, source?: object) {
  return ways.map((way, at) =>
    pipeline(`p${at}`, way, { ...out, ...at > 0 && { own_keys: true } }, source)
  );
}

/** Serves two orders, and returns the address. */
async function ordersAt(setup: RouterSetup): Promise<string> {
  const server = await serveSource(async function* ({ sourceId, positions }) {
    if ((positions.get(0) ?? 1n) > 2n) return;
    yield* ordersFrom(1).map((it) => ({ ...it, id: { ...it.id, sourceId } }));
  }, local);
  return setup.ownDialed(server).url;
}

/** Registers the services. `apply` returns the warnings. */
async function booksOf(setup: RouterSetup) {
  const ledger = new Ledger(), admin = await setup.admin();
  for (const side of sides) await setup.transform(side, entryOf(side));
  await setup.sink("book", ledger.write, { capabilities: ["exactly_once"] });
  async function apply(...pipelines: Pipeline[]): Promise<string> {
    const warnings: string[] = [];
    for (const each of pipelines) {
      await admin.apply(each, { onWarning: (it) => warnings.push(it) });
    }
    return warnings.join();
  }
  return { ledger, apply };
}

for (const ways of [[sides], sides.map((side) => [side])]) {
  Deno.test(`a named sink has both entries once, with ${ways.length} pipelines`, async () => {
    await using setup = await RouterSetup.start();
    const { ledger, apply } = await booksOf(setup);
    const all = pipelinesOf(ways, { sink: "book" });
    assertEquals(await apply(...all, ...all), "");
    const source = await setup.source();
    await source.push(ordersFrom(1));
    await source.push(ordersFrom(3));
    assertEquals([ledger.entries, ledger.writes], [bothSides, 8]);
  });

  Deno.test(`a sink has both entries of a source at an address, with ${ways.length} pipelines`, async () => {
    await using setup = await RouterSetup.start();
    const { ledger, apply } = await booksOf(setup);
    const sink = { url: setup.ownDialed(await ledger.serve()).url };
    const source = { url: await ordersAt(setup) };
    await apply(...pipelinesOf(ways, { sink }, { source }));
    await until(() => ledger.writes >= 4);
    assertEquals(ledger.entries, bothSides);
  });
}

Deno.test("a consumer has both entries", async () => {
  await using setup = await RouterSetup.start();
  const { ledger, apply } = await booksOf(setup);
  await apply(
    pipeline("line", sides, {
      stage_type: "sink",
      service_selector: { labels: { "conveyor/delivery": "pull" } },
    }),
  );
  const pushed = (await setup.source()).push(ordersFrom(1));
  await using consumer = await Consumer.connect(setup.url);
  while (ledger.writes < 4) {
    const batch = (await consumer.next())!;
    batch.records.forEach(ledger.write);
    await consumer.acknowledge(batch);
  }
  await pushed;
  assertEquals(ledger.entries, bothSides);
});

Deno.test("a sink behind a sidecar has both entries", async () => {
  await using setup = await RouterSetup.start();
  await (await setup.admin()).apply(pipeline("p", sides));
  const ledger = new Ledger();
  await using book = await ledger.serve();
  await using debit = await serveTransform(entryOf("debit"), local);
  await using credit = await serveTransform(entryOf("credit"), local);
  await using sidecar = new Sidecar({
    sidecarId: "pod",
    routers: setup.url,
    grpcAddr: local.address,
    services: [
      { name: "numbers", type: "source" },
      { name: "debit", type: "transform", url: debit.url },
      { name: "credit", type: "transform", url: credit.url },
      { name: "book", type: "sink", url: book.url, exactlyOnce: true },
    ],
  });
  const { grpc } = await sidecar.start();
  await using source = await SourceClient.connectToSidecar(
    `http://${grpc}`,
    "numbers",
  );
  await source.push(ordersFrom(1));
  assertEquals(ledger.entries, bothSides);
});

Deno.test("the sink of a single run has both entries", async () => {
  const ledger = new Ledger();
  await using book = await ledger.serve();
  await runOnce({
    ...pipeline("p", sides),
    stages: [
      { id: "in", source: [1, 2] },
      ...sides.map((id) => ({ id, function: entryOf(id) })),
      { id: "out", sink: { url: book.url } },
    ],
  });
  assertEquals(ledger.entries, bothSides);
});

for (const isStated of [false, true]) {
  Deno.test(`a sink behind a condition has ${isStated ? "the producer's keys with own_keys: false" : "both entries"}`, async () => {
    await using setup = await RouterSetup.start();
    const { ledger, apply } = await booksOf(setup);
    const condition = { record_type: "credit" };
    const edges = [
      "in -> debit -> out",
      { from_stage: "in", to_stage: "credit", condition },
      "credit -> out",
    ];
    const out = { sink: "book", ...isStated && { own_keys: false } };
    await apply({ ...pipeline("p", sides, out), edges });
    await (await setup.source()).push(ordersFrom(1));
    if (isStated) assertEquals(ledger.keys, producerKeys);
    else assertEquals(ledger.entries, ["credit 1", "debit 1", "debit 2"]);
  });
}

Deno.test("a sink that states nothing has each part of a split, and each entry of two paths", async () => {
  await using setup = await RouterSetup.start();
  const ledger = new Ledger(), admin = await setup.admin();
  for (const side of sides) await setup.transform(side, entryOf(side));
  await setup.transform("split", (it) => sides.map((to) => entryOf(to)(it)));
  const book = setup.ownDialed(await serveSink(ledger.write, local));
  for (const [source, way] of [["a", ["split"]], ["b", sides]] as const) {
    const out = { sink: { url: book.url } };
    await admin.apply(pipeline(source, [...way], out, { source }));
    await (await setup.source(source)).push([{ json: 1 }, { json: 2 }]);
  }
  assertEquals(ledger.entries, [...bothSides, ...bothSides].sort());
});

Deno.test("a second path to a stored sink is refused until its stage states own_keys", async () => {
  await using setup = await RouterSetup.start();
  const { ledger, apply } = await booksOf(setup);
  await apply(pipeline("p", ["debit"]));
  await assertRejects(() => apply(pipeline("p", sides)), Error, refusal);
  const source = await setup.source();
  await source.push(ordersFrom(1));
  assertEquals(ledger.keys, producerKeys);
  const earlier = ledger.entries;
  assertEquals(
    await apply(pipeline("p", sides, { sink: "book", own_keys: true })),
    "",
  );
  await source.push(ordersFrom(3));
  assertEquals(ledger.entries, [...earlier, ...bothSides].sort());
});

Deno.test("a successor of a paused pipeline is refused, and keeps the producer's keys with own_keys: false", async () => {
  await using setup = await RouterSetup.start();
  const { ledger, apply } = await booksOf(setup);
  const admin = await setup.admin();
  await apply(pipeline("old", ["debit"]));
  await admin.disablePipeline("old", false, { leave: true });
  const replace = (out?: object) => apply(pipeline("next", ["credit"], out));
  await assertRejects(() => replace(), Error, refusal);
  await replace({ sink: "book", own_keys: false });
  await (await setup.source()).push(ordersFrom(1));
  assertEquals(ledger.keys, producerKeys);
});

Deno.test("two pipelines have the same keys in each order of their applies", async () => {
  const first = pipeline("sales", ["debit"]);
  const second = pipeline("bonus", ["credit"], {
    sink: "book",
    own_keys: true,
  });
  const keysAfter = async (earlier: Pipeline, later: Pipeline) => {
    await using setup = await RouterSetup.start();
    const { ledger, apply } = await booksOf(setup);
    await apply(earlier);
    if (later === second) {
      const silent = pipeline("bonus", ["credit"]);
      await assertRejects(() => apply(silent), Error, refusal);
    }
    await apply(later);
    await (await setup.source()).push(ordersFrom(1));
    assertEquals(ledger.entries, bothSides);
    return ledger.keys;
  };
  assertEquals(await keysAfter(second, first), await keysAfter(first, second));
});

type Written = ReturnType<typeof pipeline>;
const replacements: {
  readonly [name: string]: (
    setup: RouterSetup,
    old: Written,
    next: Written,
  ) => Promise<unknown>;
} = {
  "a deletion": async (setup, old, next) => {
    await (await setup.admin()).deletePipeline(old.id, true);
    await prune(setup, [next]);
  },
  "an edit in the router's applyAll": ({ router }, old, next) => {
    const out = { id: "out", sink: "other" };
    const stages = [...old.stages.slice(0, -1), out];
    return router.applyAll([next, { ...old, stages }]);
  },
};

/** Runs `apply --prune`, checks whether it has succeeded, and returns its warnings. */
async function prune(
  { dataDir, url }: RouterSetup,
  pipelines: readonly object[],
  succeeds = true,
): Promise<string> {
  const path = `${dataDir}/pipelines.yaml`;
  const texts = pipelines.map((each) => JSON.stringify(each));
  Deno.writeTextFileSync(path, texts.join("\n---\n"));
  const { code, stderr } = await ctl(
    ["apply", "-f", path, "--prune", "--yes", "--router", url],
  );
  assertEquals(code === 0, succeeds, stderr);
  return stderr;
}

for (const [name, replace] of Object.entries(replacements)) {
  Deno.test(`a successor at an address stores no order again after ${name}`, async () => {
    await using setup = await RouterSetup.start();
    const { ledger, apply } = await booksOf(setup);
    const source = { url: await ordersAt(setup) };
    const reader = (id: string, side: string) =>
      pipeline(id, [side], undefined, { source });
    await apply(reader("old", "debit"));
    await until(() => ledger.writes >= 2);
    await replace(setup, reader("old", "debit"), reader("next", "credit"));
    await until(() => ledger.writes >= 4);
    assertEquals(ledger.entries, ["debit 1", "debit 2"]);
  });
}

Deno.test("a successor keeps the producer's keys if a refused file delays the prune", async () => {
  await using setup = await RouterSetup.start();
  const { ledger, apply } = await booksOf(setup);
  const connector = { http: { url: "${env:CONVEYOR_SECRET_OF_NOBODY}" } };
  const refused = pipeline("a", ["debit"], { connector }, { source: "other" });
  const next = pipeline("next", ["credit"]);
  await apply(pipeline("old", ["debit"]));
  assertMatch(
    await prune(setup, [refused, next], false),
    /"old" still runs beside its successor "next"/,
  );
  await prune(setup, [next]);
  await (await setup.source()).push(ordersFrom(1));
  assertEquals(ledger.keys, producerKeys);
});

Deno.test("a pipeline that leaves one sink still collides at its other sink", async () => {
  await using setup = await RouterSetup.start();
  const { ledger, apply } = await booksOf(setup);
  const archive = new Ledger();
  await setup.sink("archive", archive.write, {
    capabilities: ["exactly_once"],
  });
  const old = pipeline("old", ["debit"]);
  await apply({
    ...old,
    stages: [...old.stages, { id: "copy", sink: "archive" }],
    edges: [...old.edges, "debit -> copy"],
  });
  const successor = pipeline("successor", ["credit"], { sink: "archive" });
  const admin = await setup.admin();
  const applyWith = (out?: object) =>
    admin.applyAll([successor, pipeline("rival", ["credit"], out), old]);
  await assertRejects(() => applyWith(), Error, refusal);
  await applyWith({ sink: "book", own_keys: true });
  await (await setup.source()).push(ordersFrom(1));
  assertEquals([ledger.entries, archive.keys], [bothSides, producerKeys]);
});

Deno.test("a dry run names the stages that apply refuses until they state own_keys", async () => {
  await using setup = await RouterSetup.start();
  const { apply } = await booksOf(setup);
  const path = `${setup.dataDir}/pipelines.yaml`;
  const refusedIn = async (pipelines: object[], ...flags: string[]) => {
    const texts = pipelines.map((each) => JSON.stringify(each));
    Deno.writeTextFileSync(path, texts.join("\n---\n"));
    const { stderr } = await runInProcess("conveyor", [
      "apply",
      "-f",
      path,
      ...flags,
    ], {});
    const found = stderr.matchAll(/pipeline "(\w+)":\s[^"]*own_keys must be/g);
    return Array.from(found, ([, id]) => id);
  };
  const check = async (ids: string[], files: object[], ...flags: string[]) => {
    const all = ["--router", setup.url, ...flags];
    assertEquals(await refusedIn(files, "--dry-run", ...all), ids);
    assertEquals(await refusedIn(files, "--diff", ...all), ids);
    const yes = flags.length > 0 ? ["--yes"] : [];
    assertEquals(await refusedIn(files, ...all, ...yes), ids);
  };
  const old = pipeline("old", ["debit"]), next = pipeline("next", ["credit"]);
  assertEquals(await refusedIn([old, next], "--dry-run"), ["next"]);
  await check(["next"], [old, next]);
  await check(["next"], [next]);
  await check(["old"], [pipeline("old", sides)]);
  await check([], [next], "--prune");

  // The first reader keeps its keys beside a later one, also under new ids.
  await apply(pipeline("bonus", ["debit"], { sink: "book", own_keys: true }));
  await apply(pipeline("audit", ["debit"], { sink: "book", own_keys: false }));
  await check(
    [],
    [{
      ...pipeline("sales", ["credit"], {
        id: "book",
        was: "out",
        sink: "book",
      }),
      was: "next",
      edges: ["in -> credit -> book"],
    }],
  );
});
