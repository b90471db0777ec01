/**
 * Goal: a stuck pipeline stops no other. Method: a process with a memory limit has so many pipelines with a dead sink
 * that its room is used up. Each kind of source then delivers to a healthy sink. The kernel reports the peak of memory.
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import {
  AdminClient,
  Code,
  DeadLetterClient,
  type SourceClient,
} from "@conveyor/grpc";
import { type RunningService, serveSource } from "@conveyor/grpc/connector";
import { boundsWithin } from "../../../lib/base/memory_bounds.ts";
import { ReplayStatus } from "../../../proto/messages/dead_letters.ts";
import { ownPeakOf } from "../../bench/process_usage.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { ServerProcess } from "../../fixtures/process/server_process.ts";
import { on } from "../../fixtures/routers/chains.ts";
import {
  HostedRouter,
  onLoopback,
} from "../../fixtures/routers/hosted_router.ts";
import { local } from "../../fixtures/routers/kit_line.ts";
import {
  limitedTo,
  mib,
  namesOf,
  type Neighbour,
  Neighbours,
  post,
  recordsOf,
  untilOpen,
} from "../../fixtures/routers/neighbours.ts";
import { RouterSetup } from "../../fixtures/routers/router_setup.ts";
import { eventCaller } from "../../fixtures/services/event_caller.ts";
import { NamingSink } from "../../fixtures/services/naming_sink.ts";
import { pushRaw } from "../../fixtures/services/raw_push.ts";
import { until } from "../../fixtures/time/until.ts";

const limitMib = 320;
const { bufferBytes, waitingBytes } = boundsWithin(limitMib * mib);
/** A healthy source sends several batches, which together exceed its floor many times. */
const healthyRecords = 2_000, healthyBytes = 1_000;
const letterCount = 100, letterBytes = 20_000;
const scanBytes = 8_000_000;

const plain: Neighbour = { recordBytes: 10_000, records: 1_400 };
const enlarging: Neighbour = {
  recordBytes: 200,
  records: 600,
  outputBytes: 16_000,
};
const crowded: Neighbour = { recordBytes: 10_000, records: 200, producers: 4 };
const hooked: Neighbour = { recordBytes: 500_000, records: 30, hasPort: true };

/** Pushes records, and fails unless the sink has each of them. */
async function push(
  client: SourceClient,
  sink: NamingSink,
  prefix: string,
  count = healthyRecords,
  bytes = healthyBytes,
): Promise<void> {
  await sink.untilDone(client.pushAll(recordsOf(prefix, count, bytes)));
  assertEquals(sink.missing(namesOf(prefix, count)), []);
}

/** A source of the kit, which has the records "pulled-N" once `begun` resolves. */
function servePulled(begun: Promise<void>): Promise<RunningService> {
  return serveSource(async function* ({ sourceId, positions, signal }) {
    const ended = new Promise((resolve) =>
      signal.addEventListener("abort", resolve)
    );
    await Promise.race([begun, ended]);
    let sequenceNumber = 0n;
    for (const record of recordsOf("pulled", healthyRecords, healthyBytes)) {
      if (++sequenceNumber < (positions.get(0) ?? 1n)) continue;
      yield { ...record, id: { sourceId, sequenceNumber } };
    }
    await ended;
  }, local);
}

/** Applies a pipeline, and makes dead letters in it with the names "ID-N". */
async function storeLetters(
  neighbours: Neighbours,
  sink: NamingSink,
  id: string,
): Promise<void> {
  const retry = { max_attempts: 1 };
  await neighbours.apply(id, { source: id }, { ...sink.stage, retry });
  await using client = await neighbours.producer(id);
  sink.isRefusing = true;
  await client.pushAll(recordsOf(id, letterCount, letterBytes));
  sink.isRefusing = false;
}

async function replay(
  letters: DeadLetterClient,
  sink: NamingSink,
  pipelineId: string,
): Promise<void> {
  for await (const { status, errorMessage } of letters.replay({ pipelineId })) {
    assertEquals(status, ReplayStatus.Settled, errorMessage);
  }
  assertEquals(sink.missing(namesOf(pipelineId, letterCount)), []);
}

function assertWithinLimit({ pid }: ServerProcess): void {
  const peakMib = ownPeakOf(pid) / mib;
  assert(peakMib < limitMib, `the peak is ${peakMib} MiB`);
}

Deno.test("a router serves healthy sources while stuck pipelines hold its room", async (t) => {
  const metrics = `127.0.0.1:${freePort()}`, port = freePort();
  const outage = Promise.withResolvers<void>();
  await using sink = await new NamingSink().start();
  await using pulled = await servePulled(outage.promise);
  await using router = await HostedRouter.start({
    http: metrics,
    env: limitedTo(limitMib),
  });
  await using admin = await AdminClient.connect(router.url);
  await using letters = await DeadLetterClient.connect(router.url);
  await using neighbours = await Neighbours.connect({
    router: router.url,
    metrics,
  });
  for (const source of ["early", "late", "many", "numbers", "scans"]) {
    await neighbours.apply(source, { source }, sink.stage);
  }
  await neighbours.apply("pulled", { source: { url: pulled.url } }, sink.stage);
  const listen = `127.0.0.1:${port}`;
  await neighbours.apply("hooks", on("http", { listen }), sink.stage);
  await untilOpen(port);
  const early = await neighbours.producer("early");
  await push(early, sink, "before");
  await storeLetters(neighbours, sink, "mended");
  await storeLetters(neighbours, await neighbours.sink.start(), "broken");
  await neighbours.sink.stop();

  for (const each of [plain, plain, enlarging, plain, enlarging, plain]) {
    await neighbours.add(each);
  }
  await neighbours.add(
    enlarging,
    enlarging,
    crowded,
    crowded,
    crowded,
    crowded,
  );
  await neighbours.untilHolding(bufferBytes + waitingBytes);
  await neighbours.add(hooked, hooked, hooked, hooked);

  await t.step("the room for waiting batches is used up too", async () => {
    const id = { sourceId: neighbours.ids[0]!, sequenceNumber: 1n };
    const records = [{ id, payload: new Uint8Array(2 * mib) }];
    const pushed = pushRaw(router.url, [{ batch: { records } }]);
    const error = await rejection(sink.untilDone(pushed), Code.Unavailable);
    // The flow and the HTTP/2 server have the same bound. The order of the resends decides which one is met first.
    assertMatch(error.message, /too many wait for room|Too many messages wait/);
  });

  // These two wait until the sink returns. The problem of the scan takes some seconds to open.
  const scans = await neighbours.producer("scans");
  const scanned = scans.pushAll(recordsOf("scan", 1, scanBytes));
  const replayed = replay(letters, neighbours.sink, "broken");
  for (const waiting of [scanned, replayed]) waiting.catch(() => {});

  await t.step(
    "a producer from before the outage delivers",
    () => push(early, sink, "early"),
  );

  await t.step("a producer that connects in the outage delivers", async () => {
    await push(await neighbours.producer("late"), sink, "late");
  });

  await t.step("several producers of one source deliver at once", async () => {
    await Promise.all(
      namesOf("many", 6).map(async (prefix) =>
        push(await neighbours.producer("many"), sink, prefix, 1_000)
      ),
    );
  });

  await t.step("calls of Push deliver without a retry", async () => {
    await using caller = await eventCaller(router.url);
    const events = [...recordsOf("call", 105, healthyBytes)];
    await caller.push(events.slice(5));
    await Promise.all(events.slice(0, 5).map((event) => caller.push(event)));
    assertEquals(sink.missing(namesOf("call", events.length)), []);
  });

  await t.step("a pulled source delivers", async () => {
    outage.resolve();
    await sink.untilHas(namesOf("pulled", healthyRecords));
  });

  await t.step("a port delivers small bodies, and one of 500 KB", async () => {
    const names = namesOf("hook", 20);
    const posts = names.map((name) => post(port, name, healthyBytes));
    assertEquals(
      await sink.untilDone(Promise.all(posts)),
      names.map(() => 200),
    );
    assertEquals(await sink.untilDone(post(port, "large", 500_000)), 200);
    assertEquals(sink.missing([...names, "large"]), []);
  });

  await t.step("a file is delivered", async () => {
    const path = `${router.folder}/lines.txt`;
    const names = namesOf("line", healthyRecords);
    const lines = names.map((name) => `${name.padEnd(healthyBytes)}\n`);
    await Deno.writeTextFile(path, lines.join(""));
    const file = on("file", { path, format: "text" });
    await neighbours.apply("lines", file, sink.stage);
    await sink.untilHas(names);
  });

  await t.step("a replay delivers while another one hangs", async () => {
    await until(async () => {
      const { status } = (await admin.getPipeline("broken"))!;
      return Number(status.stageStatuses["s1"]?.recordsBuffered) > 0;
    });
    await sink.untilDone(replay(letters, sink, "mended"));
  });

  /** The pipelines that have this problem, or have had it. */
  const starved = async (list: "open" | "ended"): Promise<string[]> =>
    (await admin.problems({ includeEnded: true }))[list]
      .filter(({ kind }) => kind === "source_starved")
      .map(({ pipelineId }) => pipelineId);

  await t.step("only the source of a large record is starved", async () => {
    await until(async () => (await starved("open")).includes("scans"));
    assertEquals(await starved("open"), ["scans"]);
    const { code, stdout } = await router.ctl("status", "scans", "--check");
    assert(code !== 0, stdout);
    assertMatch(stdout, /waits for room that other pipelines hold/);
    assertMatch(stdout, /held by team-\d+, team-\d+/);
    assertEquals(sink.missing(["scan-0"]), ["scan-0"]);
  });

  await t.step("a starved source delivers a small record", async () => {
    await push(await neighbours.producer("scans"), sink, "note", 1);
  });

  await t.step("all records arrive when the sink returns", async () => {
    await neighbours.drain();
    await neighbours.sink.untilDone(replayed);
    await sink.untilDone(scanned);
    assertEquals(sink.missing(["scan-0"]), []);
    await until(async () => await neighbours.bytesInFlight() === 0);
  });

  await t.step("the problem ends, and no other source has had it", async () => {
    await until(async () => (await starved("open")).length === 0);
    assertEquals(new Set(await starved("ended")), new Set(["scans"]));
  });

  await t.step(
    "the router has stayed within its memory limit",
    () => assertWithinLimit(router.process),
  );
});

Deno.test("a sidecar serves a pushed and a pulled source while stuck pipelines hold its room", async () => {
  const stuck = [plain, plain, plain, plain, crowded, crowded, crowded];
  const metrics = `127.0.0.1:${freePort()}`;
  const outage = Promise.withResolvers<void>();
  await using sink = await new NamingSink("store").start();
  await using gone = new NamingSink("gone");
  await using pulled = await servePulled(outage.promise);
  await using setup = await RouterSetup.start();
  await using sidecar = new ServerProcess([], {
    script: "lib/cli/sidecar_main.ts",
    deno: onLoopback,
    env: {
      ...limitedTo(limitMib),
      SIDECAR_ID: "pod",
      POD_IP: "127.0.0.1",
      GRPC_PORT: "0",
      CONVEYOR_LISTEN_HOST: "127.0.0.1",
      CONVEYOR_HTTP_ADDR: metrics,
      CLUSTER_ENDPOINT: setup.url,
      LOCAL_SERVICES: [
        ...namesOf("team", stuck.length).map((name) => `${name}=source`),
        "pushed=source",
        `pulled=source@${pulled.address}`,
        `store=sink@${sink.address}`,
        `gone=sink@${gone.address}`,
      ].join(),
    },
  });
  await using neighbours = await Neighbours.connect({
    router: setup.url,
    sidecar,
    metrics,
  }, gone);
  for (const source of ["pushed", "pulled"]) {
    await neighbours.apply(source, { source }, sink.stage);
  }
  for (const each of stuck) await neighbours.add(each);
  await neighbours.untilHolding(bufferBytes + waitingBytes);

  await push(await neighbours.producer("pushed"), sink, "pushed");
  outage.resolve();
  await sink.untilHas(namesOf("pulled", healthyRecords));
  await neighbours.drain();
  assertWithinLimit(sidecar);
});
