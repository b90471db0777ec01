/**
 * Goal: a service that keeps state gives the results of release 6, or the run names the way to them. Method: routers,
 * sidecars and `once` of three versions call the same services, which count their records.
 */
import { assert, assertEquals, assertNotEquals } from "@std/assert";
import { type Record, SourceClient } from "@conveyor/grpc";
import { serveSink, serveTransform } from "@conveyor/grpc/connector";
import { pause } from "../../lib/base/pause.ts";
import { blockUnder } from "../fixtures/manual/manual_blocks.ts";
import {
  runServer,
  ServerProcess,
} from "../fixtures/process/server_process.ts";
import {
  packageOf,
  releaseMissing,
} from "../fixtures/releases/released_source.ts";
import { chainOf } from "../fixtures/routers/chains.ts";
import { RouterCluster } from "../fixtures/routers/router_cluster.ts";
import { numberOf, numbers } from "../fixtures/routers/router_setup.ts";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";

const missing = await releaseMissing("a257a774");
const local = { address: "127.0.0.1:0", signals: false };
const rows = Array.from({ length: 300 }, (_, at) => at + 1);
const warning = "splits a partition across calls";

/** A transform that replaces each record by its count. Each call of its function takes a while. */
function serveCounter(options: { order?: "none"; concurrency?: number } = {}) {
  let count = 0;
  return serveTransform(async (record: Record) => {
    await pause(1);
    return { ...record, payload: new TextEncoder().encode(`${++count}`) };
  }, { ...local, ...options });
}

function serveStore(stored: number[]) {
  return serveSink((record) => void stored.push(numberOf(record)), local);
}

/** What the sink gets of four pushes, if two pods have the counter. Without a release, this version runs. */
async function countsInPods(
  release?: string,
  selector = {},
): Promise<number[]> {
  const home = { package: release && await packageOf(release) };
  const stored: number[] = [];
  await using first = await serveCounter(), second = await serveCounter();
  await using store = await serveStore(stored);
  await using cluster = await RouterCluster.start(1, home);
  await cluster.apply(chainOf("counts", [
    { source: "numbers" },
    {
      stage_type: "transform",
      service_selector: { service_name: "count", ...selector },
    },
    { sink: "store" },
  ]));
  await using sidecars = new AsyncDisposableStack();
  const podOf = (id: string, services: string) =>
    sidecars.use(
      new ServerProcess(["--listen-host", "127.0.0.1"], {
        ...home,
        script: "lib/sidecar/main.ts",
        env: {
          SIDECAR_ID: id,
          GRPC_PORT: "0",
          CLUSTER_ENDPOINT: cluster.urls.join(),
          LOCAL_SERVICES: services,
        },
      }),
    ).url();
  await podOf("first", `count=transform@${first.address}`);
  await podOf(
    "second",
    `count=transform@${second.address},store=sink@${store.address}`,
  );
  const url = await podOf("shop", "numbers=source");
  await using source = await SourceClient.connectToSidecar(url, "numbers");
  for (const record of numbers(4)) await source.push([record]);
  return stored;
}

/** Runs the rows of a file through the manual's stage, and through built-in stages, which must not warn. `balance` replaces its `load_balance`. */
async function countsOfFile(
  release: string | undefined,
  balance: string,
  ...options: Parameters<typeof serveCounter>
): Promise<{ stored: number[]; warnings: string[] }> {
  const stored: number[] = [], cwd = await Deno.makeTempDir();
  await using removal = new AsyncDisposableStack();
  removal.defer(() => Deno.remove(cwd, { recursive: true }));
  await using counter = await serveCounter(...options);
  await using store = await serveStore(stored);
  const stage = await blockUnder(
    "docs/reference/scheduling.md",
    "Services that keep state",
    "yaml",
  );
  await Deno.writeTextFile(`${cwd}/empty.db`, "");
  await Deno.writeTextFile(`${cwd}/rows.csv`, `n\n${rows.join("\n")}\n`);
  await Deno.writeTextFile(
    `${cwd}/total.yaml`,
    [
      "id: total",
      "edges: [rows -> same -> find -> total -> store]",
      "stages:",
      "- { id: rows, connector: { file: { path: rows.csv } } }",
      '- { id: same, function: "export default (it) => it", parallelism: 2 }',
      '- { id: find, connector: { sqlite: { path: empty.db, query: "select $1 as n" } }, lookup: { key_fields: [json.n] }, parallelism: 4 }',
      stage.replace("total:50051", counter.address).replace(
        "load_balance: consistent_hash",
        balance,
      ),
      `- { id: store, sink: { url: "http://${store.address}" }, parallelism: 4 }`,
    ].join("\n"),
  );
  const { code, stderr } = await runServer(["once", "total.yaml"], {
    cwd,
    package: release && await packageOf(release),
    script: "clients/ctl/conveyor.ts",
  });
  assertEquals(code, 0, stderr);
  assertEquals(stored.length, rows.length);
  return {
    stored,
    warnings: stderr.split("\n").filter((line) => line.includes(warning)),
  };
}

testOrSkip(
  missing,
  "a counter in two pods counts as in release 6, and as in release 7 with round_robin",
  async () => {
    assertEquals(await countsInPods("4a8bf918"), [1, 2, 3, 4]);
    assertEquals(await countsInPods(), [1, 2, 3, 4]);
    const inTurns = await countsInPods("a257a774");
    assertEquals(inTurns, [1, 1, 2, 2]);
    assertEquals(
      await countsInPods(undefined, { load_balance: "round_robin" }),
      inTurns,
    );
  },
);

testOrSkip(
  missing,
  "four calls split a file as in release 7, and the one warning leads to the result of release 6",
  async () => {
    const sixth = await countsOfFile("4a8bf918", "");
    assertEquals(sixth, { stored: rows, warnings: [] });
    assertNotEquals((await countsOfFile("a257a774", "")).stored, rows);
    const { stored, warnings } = await countsOfFile(undefined, "");
    assertNotEquals(stored, rows);
    assertEquals(warnings.length, 1);
    const [withState, withoutState] = warnings[0]!.match(/load_balance: \w+/g)!;
    assertEquals(await countsOfFile(undefined, withState), sixth);
    const quiet = await countsOfFile(undefined, withoutState!);
    assertEquals(quiet.warnings, []);
    assertNotEquals(quiet.stored, rows);
  },
);

testOrSkip(
  undefined,
  "a service that states any_order causes no warning",
  async () => {
    const { warnings } = await countsOfFile(undefined, "", {
      order: "none",
      concurrency: 4,
    });
    assert(warnings.length === 0, warnings[0]);
  },
);
