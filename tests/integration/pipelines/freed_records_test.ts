/** Edits and replays that free waiting records, in a sidecar, beside hosted stages, and behind a buffer. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { AdminClient, DeadLetterClient, SourceClient } from "@conveyor/grpc";
import { serveSink } from "@conveyor/grpc/connector";
import { natsMissing, NatsServer } from "../../fixtures/servers/nats.ts";
import { freePorts } from "../../fixtures/process/free_ports.ts";
import { ServerProcess } from "../../fixtures/process/server_process.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { until } from "../../fixtures/time/until.ts";

const all = Array.from({ length: 30 }, (_, n) => n);
const records = all.map((n) => ({ json: { n } }));
const retry = "retry: { initial_backoff: 10ms, max_backoff: 50ms }";
const local = { address: "127.0.0.1:0", signals: false };

/** A router with the sinks "mail" and "book". Only "book" fails. */
async function openShop(stack: AsyncDisposableStack) {
  const state = { fails: (n: number): boolean => n === 3, failures: 0 };
  const mailed: number[] = [], booked: number[] = [];
  const mail = stack.use(
    await serveSink(({ json }) => mailed.push(json.n), local),
  );
  const book = stack.use(
    await serveSink(({ json }) => {
      if (!state.fails(json.n)) return booked.push(json.n);
      state.failures++;
      throw new Error("no account");
    }, local),
  );
  const router = stack.use(await EmbeddedRouter.start());
  const letters = stack.use(await DeadLetterClient.connect(router.url));
  const filter = { pipelineId: "shop" };
  return {
    ...{ state, mailed, booked, mail, book, router },
    letters: () => Array.fromAsync(letters.list(filter)),
    replay: () => Array.fromAsync(letters.replay(filter)),
    apply: (stages: string, edges: string, more = "") =>
      router.apply(`id: shop
enabled: true
stages: [{ id: in, source: orders }, ${stages}]
edges: [${edges}]
${more}`),
  };
}

Deno.test("a sidecar takes an edit of on_error, and replays full dead letters, without a repeat", async () => {
  await using stack = new AsyncDisposableStack();
  const shop = await openShop(stack), { state, booked } = shop;
  const services = (["mail", "book"] as const).map((name) =>
    `${name}=sink@${new URL(shop[name].url).host}`
  );
  const apply = (policy: string) =>
    shop.apply(
      `{ id: mail, sink: mail }, { id: book, sink: book, on_error: ${policy}, ${retry} }`,
      "in -> mail, in -> book",
      "dead_letter: { max_records: 2 }",
    );
  await apply("block");
  const sidecar = stack.use(
    new ServerProcess([
      ...["--sidecar-id", "pod", "--cluster-endpoint", shop.router.url],
      ...["--listen-host", "127.0.0.1", "--grpc-port", `${freePorts(1)[0]}`],
      ...["--local-services", services.join()],
    ], { script: "lib/cli/sidecar_main.ts" }),
  );
  const source = stack.use(
    await SourceClient.connectToSidecar(await sidecar.url(), "orders"),
  );
  const admin = stack.use(await AdminClient.connect(shop.router.url));
  state.fails = (n) => n >= 26;
  const pushed = source.push(records);
  await until(() => shop.mailed.length === all.length && state.failures > 0);
  await apply("dead_letter");
  await until(async () =>
    (await admin.problems()).open.some(({ kind }) =>
      kind === "dead_letters_full"
    )
  );

  const tooEarly = await shop.replay();
  assertEquals(tooEarly.length, 2);
  for (const { errorMessage } of tooEarly) {
    assertStringIncludes(errorMessage, "no account");
  }
  state.fails = () => false;
  await shop.replay();
  await pushed;
  await shop.replay();
  assertEquals(booked.toSorted((a, b) => a - b), all);
  assertEquals([shop.mailed, await shop.letters()], [all, []]);
});

/** The function of the healthy branch numbers its records, so that a repeat or a new process shows. */
async function assertFreesBesideFunction(more: string): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const shop = await openShop(stack), { mailed, booked } = shop;
  const apply = (policy: string) =>
    shop.apply(
      `{ id: count, function: "let n = 0; export default () => ({ json: { n: n++ } })" },
  { id: mail, sink: { url: "${shop.mail.url}" } },
  { id: book, sink: { url: "${shop.book.url}" }, on_error: ${policy}, ${retry} }`,
      "in -> count -> mail, in -> book",
      more,
    );
  await apply("block");
  const source = stack.use(
    await SourceClient.connect(shop.router.url, "orders"),
  );
  const pushed = source.push(records.slice(0, 20));
  await until(() => mailed.length === 20 && shop.state.failures > 0);
  await apply("dead_letter");
  await pushed;
  await source.push(records.slice(20));
  await until(() => booked.includes(29) && mailed.length >= all.length);
  assertEquals([mailed, booked], [all, all.filter((n) => n !== 3)]);
}

Deno.test("an edit of on_error keeps the process of a healthy function", () =>
  assertFreesBesideFunction(""));

testOrSkip(
  natsMissing,
  "an edit of on_error repeats nothing behind a buffer",
  async () => {
    await using nats = await NatsServer.start();
    await assertFreesBesideFunction(
      `buffer: { jetstream: { servers: ["${nats.address}"], stream: shop, partitions: 1 } }`,
    );
  },
);
