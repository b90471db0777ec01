/**
 * Goal: a service needs only an address. Method: services that are written by hand and do not register, a router in
 * this process, and the commands without a router.
 */
import { constants, createServer, type ServerHttp2Stream } from "node:http2";
import type { AddressInfo } from "node:net";
import {
  assert,
  assertEquals,
  assertRejects,
  assertStringIncludes,
} from "@std/assert";
import {
  AdminClient,
  CheckpointClient,
  type Pipeline,
  type PipelineStage,
  runOnce,
} from "@conveyor/grpc";
import { serveSource } from "@conveyor/grpc/connector";
import { Code, ConveyorError } from "../../../lib/base/errors.ts";
import { abortable } from "../../../lib/base/abortable.ts";
import { pause } from "../../../lib/base/pause.ts";
import {
  quietStreamMs,
  silentStreamMsMin,
} from "../../../lib/router/once/address_to_end.ts";
import { streamWorkedMs } from "../../../lib/core/net/limits.ts";
import { loopValuesMax } from "../../../lib/core/limits.ts";
import { LookupStatus } from "../../../proto/messages/lookup.ts";
import type { PullRequest, RecordAck } from "../../../proto/messages/source.ts";
import { lookupService, sourceService } from "../../../proto/services.ts";
import { Authority, opensslMissing } from "../../fixtures/net/authority.ts";
import { NameServer } from "../../fixtures/net/name_server.ts";
import { runInProcess } from "../../fixtures/process/in_process.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { RouterSetup } from "../../fixtures/routers/router_setup.ts";
import { RoutersInProcess } from "../../fixtures/routers/routers_in_process.ts";
import { PlainServer, utf8 } from "../../fixtures/services/plain_services.ts";
import { until } from "../../fixtures/time/until.ts";

function chain(...stages: Omit<PipelineStage, "id">[]): Pipeline {
  const ids = stages.map((_, at) => `s${at}`);
  return {
    id: "p",
    enabled: true,
    stages: stages.map((each, at) => ({ id: ids[at]!, ...each })),
    edges: [ids.join(" -> ")],
  };
}

const texts = (count: number, first = 0) =>
  Array.from({ length: count }, (_, at) => `t${first + at}`);
const loud = (all: readonly string[]) => all.map((each) => each.toUpperCase());
const records = (all: readonly string[]) =>
  all.map((text) => ({ payload: utf8(text) }));

/** A source of `rows`, numbered from 1, that gives its records an id of its own. */
class Rows {
  readonly rows: string[];
  readonly pulls: PullRequest[] = [];
  readonly acks: RecordAck[] = [];
  readonly server: PlainServer;

  /** A stream has at most `page` records. */
  constructor(
    rows: string[],
    {
      staysOpen = false,
      page = Infinity,
      idOf = (_: number): string => "rows",
      numberOf = BigInt as (n: number) => bigint,
    } = {},
  ) {
    const { pulls, acks } = this;
    this.rows = rows;
    this.server = new PlainServer().add(sourceService, {
      async *pullRecords(request, { signal }) {
        pulls.push(request);
        const first = Number(request.start[0]?.nextSequence ?? 1n);
        yield {
          records: rows.slice(first - 1, first - 1 + page).map((text, at) => ({
            id: {
              sourceId: idOf(first + at),
              sequenceNumber: numberOf(first + at),
            },
            payload: utf8(text),
          })),
        };
        if (staysOpen) await abortable(new Promise(() => {}), signal);
      },
      acknowledge: ({ recordAcks }) => (acks.push(...recordAcks), {}),
    });
  }
}

async function troubleOf(setup: RouterSetup, stageId: string): Promise<string> {
  const found = await (await setup.admin()).getPipeline("p");
  return found!.status.stageStatuses[stageId]?.trouble ?? "";
}

Deno.test("a source, a lookup, a transform and a sink work at their addresses, also after a restart of the router", async () => {
  await using setup = await RouterSetup.start();
  const source = new Rows(texts(30)), found: string[] = [];
  const names = new PlainServer().add(lookupService, {
    lookup: ({ lookupId }) => ({
      status: LookupStatus.Found,
      lookupData: { asked: utf8(lookupId) },
    }),
  });
  const shout = new PlainServer().shouts();
  const store = new PlainServer().stores({
    getCapacity: () => ({ exactlyOnce: true }),
  });
  store.before = (all) =>
    found.push(
      ...all.map(({ id, metadata }) =>
        `${id!.sourceId} ${metadata.asked} ${id!.idempotencyKey.length > 0}`
      ),
    );
  for (const each of [source.server, names, shout, store]) {
    setup.ownDialed(await each.listen());
  }
  await (await setup.admin()).apply(chain(
    { source: { url: source.server.url } },
    { lookup: { url: names.url, name: "names", key_fields: ["id"] } },
    { transform: { url: `http://localhost:${shout.port}` } },
    { sink: { url: store.url } },
  ));
  await until(() => source.acks.length === 30);
  assertEquals(new Set(found), new Set(["p/s0 names true"]));
  assertEquals(
    new Set(source.acks.map(({ recordId }) => recordId!.sourceId)),
    new Set(["rows"]),
  );
  await setup.router.close();
  source.rows.push(...texts(5, 30));
  await setup.boot();
  await until(() => store.texts.length >= 35);
  assertEquals(store.texts, loud(texts(35)));
});

Deno.test("each address of a name is a replica, while it is healthy", async () => {
  using names = new NameServer("127.0.0.1");
  await using setup = await RouterSetup.start();
  const store = setup.ownDialed(await new PlainServer().stores().listen());
  const replicas = [
      setup.ownDialed(await new PlainServer().shouts().withHealth().listen()),
    ],
    { port } = replicas[0]!;
  for (const n of [2, 3]) {
    replicas.push(
      setup.ownDialed(
        await new PlainServer().shouts().withHealth().listen(
          `127.0.0.${n}:${port}`,
        ),
      ),
    );
  }
  names.others = ["127.0.0.2", "127.0.0.4"];
  await (await setup.admin()).apply(
    chain(
      { source: "numbers" },
      { transform: { url: `http://service.test:${port}` } },
      { sink: { url: store.url } },
    ),
  );
  const source = await setup.source();
  let sent = 0;
  /** The replicas that work on the next records, which have no key. */
  const working = async () => {
    const before = replicas.map(({ batches }) => batches.length);
    await source.push(records(texts(30, (sent += 30) - 30)));
    return replicas.map(({ batches }, at) =>
      batches.length > before[at]! ? at + 1 : ""
    ).join("");
  };
  assertEquals(await working(), "12");
  names.others = ["127.0.0.2", "127.0.0.3"];
  await until(async () => await working() === "123");
  replicas[1]!.health.set("conveyor.transform.TransformService", false);
  await until(
    async () => await working() === "13",
  );
  for (const each of replicas) each.health.setAll(false);
  // Each look has at most one lookup, so the second one follows a whole look.
  const { lookups } = names;
  await until(() => names.lookups >= lookups + 2);
  const waiting = working();
  await until(
    async () => (await troubleOf(setup, "s1")).includes("NOT_SERVING"),
  );
  replicas[2]!.health.setAll(true);
  assertEquals(await waiting, "3");
  assertEquals(store.texts, loud(texts(sent)));
});

testOrSkip(
  opensslMissing,
  "an address has TLS in both directions, and a token that follows its file",
  async () => {
    using names = new NameServer("127.0.0.1");
    await using setup = await RouterSetup.start();
    const authority = await Authority.create(setup.dataDir, "ca"),
      read = Deno.readTextFileSync;
    const [own, client] = [
      await authority.issue("service"),
      await authority.issue("router"),
    ];
    const tls = {
      cert: read(own.certFile),
      key: read(own.keyFile),
      clientCa: read(authority.caFile),
    };
    const store = setup.ownDialed(
      await new PlainServer({ tls }).stores().listen(),
    );
    store.before = (_, { authorization }) => {
      if (`${authorization}` !== "Bearer right") {
        throw new ConveyorError(
          Code.PermissionDenied,
          "Wrong token",
        );
      }
    };
    const tokenFile = `${setup.dataDir}/token`;
    Deno.writeTextFileSync(tokenFile, "wrong\n");
    await (await setup.admin()).apply(chain(
      { source: "numbers" },
      {
        // By default, a test record that gets the new token first would make "t0" a dead letter.
        on_error: "dead_letter",
        retry: { initial_backoff: "5ms", max_backoff: "20ms" },
        sink: {
          url: `https://service.test:${store.port}`,
          token: `\${file:${tokenFile}}`,
          tls: {
            ca: `\${file:${authority.caFile}}`,
            cert: `\${file:${client.certFile}}`,
            key: `\${file:${client.keyFile}}`,
          },
        },
      },
    ));
    const pushed = (await setup.source()).push(records(texts(2)));
    await until(
      async () =>
        (await (await setup.admin()).getPipeline("p"))!.status.stageStatuses.s1!
          .errors > 20n,
    );
    assertStringIncludes(await troubleOf(setup, "s1"), "Wrong token");
    Deno.writeTextFileSync(tokenFile, "right\n");
    await pushed;
    assertEquals(store.texts, texts(2));
    assert(names.lookups > 0);
  },
);

Deno.test("the grants of the router apply to an address, and apply warns of a service that is away", async () => {
  await using store = await new PlainServer().stores().listen();
  await using setup = await RouterSetup.start({
    connectors: { hosts: ["127.0.0.2"], env: [] },
  });
  const admin = await setup.admin(), warnings: string[] = [];
  const apply = (sink: PipelineStage["sink"]) =>
    admin.apply(chain({ source: "numbers" }, { sink }), {
      onWarning: (text) => warnings.push(text),
    });
  await assertRejects(
    () => apply({ url: store.url }),
    ConveyorError,
    `--connector-hosts=127.0.0.2,127.0.0.1:${store.port}`,
  );
  const url = `http://127.0.0.2:${store.port}`;
  await assertRejects(
    () => apply({ url, token: "${env:HOME}" }),
    ConveyorError,
    "--connector-env=HOME",
  );
  await assertRejects(
    () => apply({ url, token: "plain" }),
    ConveyorError,
    "stages[1].sink.token must have",
  );
  await apply({ url });
  assertStringIncludes(
    warnings.join(),
    `Stage "s1": not checked. Cannot connect to "${url}"`,
  );
});

Deno.test("once, run and test call a transform at its address", async () => {
  await using shout = await new PlainServer().shouts().listen();
  using folder = new OnceFolder().write("in.jsonl", '{"a":"x"}\n{"a":"y"}\n')
    .pipeline({
      in: { connector: { file: { path: "in.jsonl" } } },
      shout: { transform: { url: shout.url } },
      out: { connector: { file: { path: "out.jsonl" } } },
    }).write(
      "p.test.yaml",
      "cases: [{ name: shouts, input: [{ json: { a: x } }], sinks: { out: [{ json: { A: X } }] } }]",
    );
  await folder.once();
  assertEquals(folder.lines("out.jsonl"), ['{"A":"X"}', '{"A":"Y"}']);
  const command = (line: string) =>
    runInProcess("conveyor", line.split(" "), { cwd: folder.path });
  assertStringIncludes(
    (await command("run p.yaml --input in.jsonl")).stdout,
    '"A":"Y"',
  );
  const tested = await command("test p.test.yaml");
  assertEquals(
    [tested.code, shout.texts.length],
    [0, 5],
    tested.stdout + tested.stderr,
  );
});

Deno.test("a write without an answer is reported, unless the sink at the address drops repeats", async () => {
  for (const exactlyOnce of [true, false]) {
    await using store = await new PlainServer()
      .stores({ getCapacity: () => ({ exactlyOnce }) }).listen();
    store.failOnce(Code.DeadlineExceeded);
    using folder = new OnceFolder().pipeline({
      in: { connector: { generate: { count: 1, key: "a" } } },
      out: { sink: { url: store.url }, retry: { initial_backoff: "1ms" } },
    });
    const said = JSON.stringify((await folder.once()).warnings);
    assertEquals(
      [store.texts.length, said.includes("Write got no answer")],
      [1, !exactlyOnce],
    );
  }
});

Deno.test("once reads a source at an address to its end, and goes on from there in the next run", async () => {
  const source = new Rows(texts(25), { page: 10 }), written: string[] = [];
  await using server = await source.server.listen();
  using folder = new OnceFolder();
  const stages = [
    { id: "in", source: { url: server.url, name: "all" } },
    { id: "out", sink: ({ text }: { text: string }) => written.push(text) },
  ];
  const run = async () =>
    (await runOnce(
      { id: "p", stages, edges: ["in -> out"] },
      { dataDir: `${folder.path}/data` },
    )).read;
  assertEquals(await run(), 25);
  source.rows.push("t25");
  assertEquals([await run(), await run(), written], [1, 0, texts(26)]);
  assert(
    source.pulls.every(({ untilNow, sourceId }) =>
      untilNow && sourceId === "all"
    ),
  );
});

Deno.test("once ends a linger when a source at an address says that it waits", async () => {
  const written = Promise.withResolvers<string>(), whileOpen: string[] = [];
  const id = { sourceId: "rows", sequenceNumber: 1n };
  let pulls = 0;
  await using source = await new PlainServer().add(sourceService, {
    async *pullRecords(_, { signal }) {
      if (pulls++ > 0) return;
      yield { records: [{ id, payload: utf8("a") }] };
      yield { awaitedAcks: 1 };
      whileOpen.push(await abortable(written.promise, signal));
    },
  }).listen();
  const stages = [
    { id: "in", source: { url: source.url } },
    {
      id: "out",
      sink: ({ text }: { text: string }) => written.resolve(text),
      batch: { linger: "1m" },
    },
  ];
  const startMs = performance.now();
  await runOnce({ id: "p", stages, edges: ["in -> out"] });
  assertEquals(whileOpen, ["a"]);
  assert(performance.now() - startMs < 60_000, "The whole linger has passed");
});

Deno.test("a sink that is too busy to say that it drops repeats still gets a key with each record", async () => {
  await using source = await new Rows(texts(3)).server.listen();
  await using store = await new PlainServer().stores({
    getCapacity: () => {
      throw new ConveyorError(Code.ResourceExhausted, "Too many calls");
    },
  }).listen();
  const keys = new Set<string>();
  store.before = (all) =>
    all.forEach(({ id }) => keys.add(id!.idempotencyKey.join()));
  await runOnce(
    chain({ source: { url: source.url } }, { sink: { url: store.url } }),
  );
  assertEquals(keys.size, 3);
});

Deno.test("once ends at a source that keeps its stream open, but replaces no table then", async () => {
  await using server = await new Rows(['{"n":1}'], { staysOpen: true }).server
    .listen();
  const source = { source: { url: server.url } };
  using appends = new OnceFolder().pipeline({
    source,
    out: { connector: { file: { path: "out.jsonl" } } },
  });
  using replaces = new OnceFolder().pipeline({
    source,
    out: {
      connector: {
        sqlite: { path: "out.db", table: "t", create: true, replace: true },
      },
    },
  });
  // This source ignores positions, and is slow to get past its first row.
  await using slow = await new PlainServer().add(sourceService, {
    async *pullRecords(_, { signal }) {
      for (const sequenceNumber of [1n, 2n]) {
        yield { records: [{ id: { sourceId: "rows", sequenceNumber } }] };
        if (sequenceNumber === 1n) await pause(quietStreamMs + 300, signal);
      }
    },
  }).listen();
  const [appended, replaced, whole] = await Promise.all([
    appends.run("once p.yaml --wait 0s"),
    replaces.run("once p.yaml --wait 0s"),
    runOnce({
      id: "p",
      stages: [
        { id: "in", source: { url: slow.url } },
        { id: "out", sink: () => {} },
      ],
      edges: ["in -> out"],
    }),
  ]);
  assertEquals(whole.written, 2);
  assertEquals(
    [appended.code, replaced.code, appends.lines("out.jsonl")],
    [0, 69, ['{"n":1}']],
    appended.stderr + replaced.stderr,
  );
  for (const { stderr } of [appended, replaced]) {
    assertStringIncludes(stderr, "keeps its stream open");
  }
});

/** Reads a source with `once`. */
async function readOnce(url: string, waitMs = 60_000) {
  const stored: string[] = [];
  const { error = "" } = await runOnce(
    {
      id: "p",
      stages: [
        { id: "in", source: { url } },
        { id: "out", sink: ({ text }) => void stored.push(text) },
      ],
      edges: ["in -> out"],
    },
    { waitMs, onWarning: () => {} },
  );
  return { stored, error };
}

const row = (n: bigint, text = `t${n}`) => ({
  id: { sourceId: "rows", sequenceNumber: n },
  payload: utf8(text),
});
const loopback = { address: "127.0.0.1:0" };
const forever = (signal: AbortSignal) =>
  abortable(new Promise<never>(() => {}), signal);

Deno.test("a slow query, a frozen source, a stop or a reset is no end for once", async () => {
  await using slow = await serveSource(async function* ({ positions, signal }) {
    if (positions.size > 0) return;
    await pause(silentStreamMsMin + 1_000, signal);
    yield row(1n);
  }, loopback);
  await using frozen = await new PlainServer().add(sourceService, {
    async *pullRecords(_, { signal }) {
      yield await forever(signal);
    },
    getWatermark: (_, { signal }) => forever(signal),
  }).listen();
  const asked = Promise.withResolvers<void>();
  await using stopping = await serveSource(async function* ({ signal }) {
    asked.resolve();
    await pause(60_000, signal);
    if (!signal.aborted) yield row(1n);
  }, loopback);
  // This proxy resets the first stream, and has a source that refuses the second one.
  let pulls = 0;
  await using proxy = createServer().on("stream", async (opened, headers) => {
    const stream = opened as ServerHttp2Stream;
    stream.on("error", () => {}).resume();
    const isPull = headers[":path"]!.endsWith("/PullRecords");
    if (isPull && ++pulls === 1) {
      await pause(2 * streamWorkedMs);
      return stream.respond(
        { ":status": constants.HTTP_STATUS_GATEWAY_TIMEOUT },
        { endStream: true },
      );
    }
    stream.respond(
      {
        "content-type": "application/grpc",
        "grpc-status": isPull ? Code.PermissionDenied : Code.Unimplemented,
        "grpc-message": "asked again",
      },
      { endStream: true },
    );
  });
  await new Promise<void>((go) => proxy.listen(0, "127.0.0.1", go));
  const [ofSlow, ofFrozen, ofStopping, ofProxy] = await Promise.all([
    readOnce(`http://${slow.address}`),
    readOnce(frozen.url, 0),
    readOnce(`http://${stopping.address}`, 0),
    readOnce(`http://127.0.0.1:${(proxy.address() as AddressInfo).port}`),
    asked.promise.then(() => stopping.close()),
  ]);
  assertEquals(ofSlow, { stored: ["t1"], error: "" });
  assertStringIncludes(ofFrozen.error, "does not answer other calls");
  assertStringIncludes(ofStopping.error, 'Stopped after stage "in" waited');
  assertStringIncludes(ofProxy.error, "asked again");
});

Deno.test("once says how to end a run that rare records keep going, and the advice works", async () => {
  await using rare = await serveSource(async function* ({ positions, signal }) {
    if (positions.size > 0) return;
    await pause(silentStreamMsMin + 2_000, signal);
    if (!signal.aborted) yield row(1n);
    await pause(600_000, signal);
  }, loopback);
  const run = async (wait: string) => {
    using folder = new OnceFolder().pipeline({
      source: { source: { url: `http://${rare.address}` } },
      out: { connector: { file: { path: "out.txt" } } },
    });
    const { code, stderr } = await folder.run(`once p.yaml --wait ${wait}`);
    return [code, stderr.includes("set --wait below these pauses")];
  };
  assertEquals(await Promise.all([run("60s"), run("5s")]), [
    [0, true],
    [0, false],
  ]);
});

Deno.test("once fails if a record of a service is too large, or is rejected", async () => {
  await using large = await serveSource(async function* () {
    yield row(1n, "x".repeat(3_000_000));
  }, { ...loopback, messageBytesMax: 2_000_000, onError: () => {} });
  assertStringIncludes(
    (await readOnce(`http://${large.address}`, 0)).error,
    "is too large",
  );
  await using nameless = await new PlainServer().add(sourceService, {
    async *pullRecords() {
      yield { records: [{ payload: utf8("no id") }] };
    },
  }).listen();
  assertStringIncludes((await readOnce(nameless.url)).error, "were rejected");
});

Deno.test("once makes a dead letter above a bound of a condition, and a changed condition takes its replay", async () => {
  using folder = new OnceFolder();
  const line = JSON.stringify({ items: Array(loopValuesMax).fill(1) });
  const withCondition = (expression: string) =>
    folder.write(
      "p.yaml",
      JSON.stringify({
        id: "p",
        stages: ["in", "out"].map((id) => ({
          id,
          connector: { file: { path: `${id}.jsonl` } },
        })),
        edges: [{
          from_stage: "in",
          to_stage: "out",
          condition: { expression },
        }],
      }),
    );
  folder.write("in.jsonl", `${line}\n`);
  withCondition("record.json.items.exists(n, n == 1)");
  const { refused_file } = await folder.once("", 1);
  withCondition("1 in record.json.items");
  await folder.once(`--replay ${refused_file}`);
  assertEquals(folder.lines("out.jsonl"), [line]);
});

Deno.test("once stops at a source with two ids or without numbers, and at a service of another role", async () => {
  await using mixed = await new Rows(texts(2), { idOf: (n) => `rows-${n}` })
    .server.listen();
  await using unnumbered = await new Rows(texts(2), { numberOf: () => 0n })
    .server.listen();
  for (
    const [stages, reason] of [
      [[
        { id: "in", source: { url: unnumbered.url } },
        { id: "out", sink: () => {} },
      ], "sequence_number must rise"],
      [[
        { id: "in", source: { url: mixed.url } },
        { id: "out", sink: () => {} },
      ], 'one source_id, found "rows-1" and "rows-2"'],
      [
        [{ id: "in", source: [1] }, { id: "out", sink: { url: mixed.url } }],
        "WriteBatch",
      ],
    ] as const
  ) {
    const { error, written } = await runOnce(
      { id: "p", stages, edges: ["in -> out"] },
      { onWarning: () => {} },
    );
    assert(written === 0 && error?.includes(reason), error);
  }
});

Deno.test("a source that replaces another at its stage is read whole after the advised reset", async () => {
  await using setup = await RouterSetup.start();
  const store = setup.ownDialed(await new PlainServer().stores().listen());
  const [old, next] = [new Rows(texts(3)), new Rows(texts(2, 3))],
    warnings: string[] = [];
  const apply = async ({ server }: Rows) =>
    (await setup.admin()).apply(
      chain(
        { source: { url: setup.ownDialed(await server.listen()).url } },
        { sink: { url: store.url } },
      ),
      { onWarning: (text) => warnings.push(text) },
    );
  await apply(old);
  await until(() => old.acks.length === 3);
  await apply(next);
  const [, advised] = /conveyor (offsets reset.*)/.exec(warnings.join())!;
  const { code, stderr } = await runInProcess("conveyor", [
    ...advised!.split(" "),
    "--router",
    setup.url,
  ], {});
  assertEquals(code, 0, stderr);
  await until(() => store.texts.length === 5);
  assertEquals(store.texts, texts(5));
});

Deno.test("three routers share the partitions of a source at an address, and pull an undivided one once", async () => {
  const pulls: string[] = [];
  await using source = await serveSource(
    async function* ({ sourceId, positions, partitions, signal }) {
      pulls.push(`${sourceId} ${[...partitions]}`);
      for (const partition of partitions.size > 0 ? partitions : [0, 1, 2, 3]) {
        for (let n = positions.get(partition) ?? 1n; n <= 5n; n++) {
          yield {
            id: { sourceId, partition, sequenceNumber: n },
            payload: utf8(`${sourceId} ${partition} ${n}`),
          };
        }
      }
      await abortable(new Promise(() => {}), signal).catch(() => {});
    },
    { address: "127.0.0.1:0", signals: false },
  );
  await using store = await new PlainServer().stores().listen();
  await using cluster = await RoutersInProcess.start();
  await using admin = await AdminClient.connect(cluster.urls);
  await using checkpoints = await CheckpointClient.connect(cluster.urls);
  for (const [id, partitions] of [["shared", 4], ["whole", 0]] as const) {
    await admin.apply({
      ...chain(
        { source: { url: `http://${source.address}`, partitions } },
        { sink: { url: store.url }, own_keys: true },
      ),
      id,
    });
    await until(async () =>
      [...(await checkpoints.resumePositions(`${id}/s0`)).values()].join() ===
      "6,6,6,6"
    );
  }
  assertEquals([store.texts.length, new Set(store.texts).size], [40, 40]);
  assertEquals(
    new Set(pulls),
    new Set(["whole/s0 ", ...[0, 1, 2, 3].map((at) => `shared/s0 ${at}`)]),
  );
});

Deno.test("a router pulls the stage of another router by its address", async () => {
  await using store = await new PlainServer().stores().listen();
  await using first = await RouterSetup.start();
  await using second = await RouterSetup.start();
  const pulled = {
    stage_type: "sink",
    service_selector: { labels: { "conveyor/delivery": "pull" } },
  } as const;
  await (await first.admin()).apply(chain({ source: "numbers" }, pulled));
  await (await second.admin()).apply(
    chain(
      { source: { url: first.url, name: "p/s1" } },
      { sink: { url: store.url } },
    ),
  );
  await (await first.source()).push(records(texts(20)));
  assertEquals(store.texts, texts(20));
});
