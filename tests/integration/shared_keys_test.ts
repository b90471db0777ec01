/**
 * Goal: a sink that drops repeats has both outputs of a record that reaches it in two ways, and otherwise gets the
 * key of the producer. Method: each order becomes a debit and a credit, and a ledger keeps one entry for each key.
 */
import { assertEquals, assertMatch } from "@std/assert";
import { type Record, runOnce, Sidecar, SourceClient } from "@conveyor/grpc";
import {
  serveSink,
  serveSource,
  serveTransform,
} from "@conveyor/grpc/connector";
import type { Pipeline } from "../../clients/forms/pipeline.ts";
import { ctl } from "../fixtures/process/ctl.ts";
import {
  numberOf,
  numbers,
  RouterSetup,
} from "../fixtures/routers/router_setup.ts";
import { Consumer } from "../fixtures/services/consumer.ts";
import { until } from "../fixtures/time/until.ts";

const local = { address: "127.0.0.1:0", signals: false };
const sides = ["credit", "debit"];
const bothSides = ["credit 1", "credit 2", "debit 1", "debit 2"];
const marked = /^Stage "out" gets "own_keys: true"[^"]*"own_keys: false"$/;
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
    const all = ways.map((way, at) => pipeline(`p${at}`, way));
    assertMatch(await apply(...all), marked);
    assertEquals(await apply(...all), "");
    const source = await setup.source();
    await source.push([...ordersFrom(1), ...ordersFrom(3)]);
    assertEquals([ledger.entries, ledger.writes], [bothSides, 8]);
  });

  Deno.test(`a sink has both entries of a source at an address, with ${ways.length} pipelines`, async () => {
    await using setup = await RouterSetup.start();
    const { ledger, apply } = await booksOf(setup);
    const sink = { url: setup.ownDialed(await ledger.serve()).url };
    const source = { url: await ordersAt(setup) };
    await apply(
      ...ways.map((way, at) => pipeline(`p${at}`, way, { sink }, { source })),
    );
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
  const { warnings } = await runOnce({
    ...pipeline("p", sides),
    stages: [
      { id: "in", source: [1, 2] },
      ...sides.map((id) => ({ id, function: entryOf(id) })),
      { id: "out", sink: { url: book.url } },
    ],
  });
  assertEquals(ledger.entries, bothSides);
  assertMatch(warnings.join(), marked);
});

Deno.test("a sink behind conditions gets the producer's keys", async () => {
  await using setup = await RouterSetup.start();
  const { ledger, apply } = await booksOf(setup);
  const edges = sides.flatMap((side) => [
    { from_stage: "in", to_stage: side, condition: { record_type: side } },
    `${side} -> out`,
  ]);
  assertMatch(
    await apply({ ...pipeline("p", sides), edges }),
    /own_keys: false/,
  );
  const source = await setup.source();
  await source.push(ordersFrom(1));
  const silenced = pipeline("p", sides, { sink: "book", own_keys: false });
  assertEquals(await apply({ ...silenced, edges }), "");
  await source.push(ordersFrom(3));
  assertEquals(ledger.keys, producerKeys);
});

Deno.test("a stored sink keeps the producer's keys until its user follows the warning", async () => {
  await using setup = await RouterSetup.start();
  const { ledger, apply } = await booksOf(setup);
  assertMatch(
    await apply(pipeline("p", ["debit"]), pipeline("p", sides)),
    /own_keys: true/,
  );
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

Deno.test("a successor keeps the producer's keys, and its predecessor gets a warning when it returns", async () => {
  await using setup = await RouterSetup.start();
  const { ledger, apply } = await booksOf(setup);
  const admin = await setup.admin();
  const old = pipeline("old", ["debit"]);
  const next = pipeline("next", ["credit"]);
  await apply(old);
  await admin.applyAll([next, { ...old, enabled: false }]);
  await (await setup.source()).push(ordersFrom(1));
  assertEquals(ledger.keys, producerKeys);

  const warnings: string[] = [];
  const onWarning = (text: string) => warnings.push(text);
  await admin.enablePipeline("old", { onWarning });
  assertMatch(warnings.splice(0).join(), /collide .* pipeline "next"/);
  const outcomes = await admin.applyAll([next], { onWarning });
  assertEquals(outcomes, { next: "unchanged" });
  assertMatch(warnings.join(), /collide .* pipeline "old"/);
});

Deno.test("a new cluster gives the same keys if the file has the option that apply has named", async () => {
  const first = pipeline("sales", ["debit"]);
  const keysAfter = async (pipelines: Pipeline[], said: RegExp) => {
    await using setup = await RouterSetup.start();
    const { ledger, apply } = await booksOf(setup);
    assertMatch(await apply(...pipelines), said);
    await (await setup.source()).push(ordersFrom(1));
    return [ledger.keys, ledger.entries];
  };
  const mended = pipeline("bonus", ["credit"], {
    sink: "book",
    own_keys: true,
  });
  assertEquals(
    await keysAfter([mended, first], /^$/),
    await keysAfter([first, pipeline("bonus", ["credit"])], marked),
  );
});

Deno.test("--diff and --dry-run show own_keys before apply sets it", async () => {
  await using setup = await RouterSetup.start();
  const path = `${setup.dataDir}/pipelines.yaml`;
  const router = ["--router", setup.url];
  const run = async (pipelines: readonly object[], ...flags: string[]) => {
    const texts = pipelines.map((each) => JSON.stringify(each));
    Deno.writeTextFileSync(path, texts.join("\n---\n"));
    const { code, stdout, stderr } = await ctl(["apply", "-f", path, ...flags]);
    assertEquals(code, 0, stderr);
    const notices = stderr.matchAll(
      /pipeline "(\w+)"(?: in a new cluster)?: Stage "out" gets "own_/g,
    );
    const added = stdout.match(/^\+.*own_keys: true/gm) ?? [];
    return [[...notices].map(([, id]) => id), added.length];
  };
  const [old, next] = [
    pipeline("old", ["debit"]),
    pipeline("next", ["credit"]),
  ];
  assertEquals(await run([old, next], "--dry-run"), [["next"], 0]);
  assertEquals(await run([old, next], "--diff", ...router), [["next"], 1]);
  await run([old], ...router);
  assertEquals(await run([next], "--dry-run", ...router), [["next"], 0]);
  assertEquals(await run([next], "--diff", "--short", ...router), [
    ["next"],
    1,
  ]);
  assertEquals(await run([next], "--diff", "--prune", ...router), [[], 0]);
  const paused = { ...old, enabled: false };
  assertEquals(await run([next, paused], "--diff", ...router), [[], 0]);
  const renamed = { ...pipeline("new", sides), was: "old" };
  assertEquals(await run([renamed], "--diff", ...router), [[], 0]);
  await run([next], ...router);
  assertEquals(await run([old, next], "--diff", ...router), [[], 0]);
});

type Written = ReturnType<typeof pipeline>;
const replacements: {
  readonly [name: string]: (
    setup: RouterSetup,
    old: Written,
    next: Written,
  ) => Promise<unknown>;
} = {
  "apply --prune": (setup, _, next) => prune(setup, [next]),
  "a pause in applyAll": async (setup, old, next) =>
    await (await setup.admin()).applyAll([next, { ...old, enabled: false }]),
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
  const rival = pipeline("rival", ["credit"]);
  await (await setup.admin()).applyAll([successor, rival, old]);
  await (await setup.source()).push(ordersFrom(1));
  assertEquals([ledger.entries, archive.keys], [bothSides, producerKeys]);
});

Deno.test("a new reader warns that it takes the backlog of a paused one", async () => {
  await using setup = await RouterSetup.start();
  const { apply } = await booksOf(setup);
  await apply({ ...pipeline("old", ["debit"]), enabled: false });
  assertMatch(await apply(pipeline("next", ["credit"])), /"old" will miss/);
});
