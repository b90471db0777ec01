import { assertEquals } from "@std/assert";
import type { Call } from "../../../../../lib/cli/command.ts";
import type { Findings } from "../../../../../lib/cli/output.ts";
import { status } from "../../../../../lib/cli/commands/status/status.ts";
import { pipelineConfig } from "../../../../fixtures/flow/pipelines.ts";

const stage = {
  recordsProcessed: 0n,
  recordsBuffered: 0n,
  errors: 0n,
  avgLatencyMs: 0,
  trouble: "",
  conditionFailures: 0n,
  conditionFailure: "",
  recordsFiltered: 0n,
  recordsDeadLettered: 0n,
};

/** The table that `status` prints for a pipeline. */
async function tableOf(description: unknown): Promise<readonly string[][]> {
  return (await findingsOf(description)).table() as readonly string[][];
}

/** Each description is the answer of one router. */
function findingsOf(...descriptions: unknown[]): Promise<Findings> {
  return findingsWith([], descriptions);
}

async function findingsWith(
  flags: readonly string[],
  descriptions: readonly unknown[],
): Promise<Findings> {
  const routers = descriptions.map((_, n) => `http://router:${n + 1}`);
  const shown: Findings[] = [];
  const call = {
    words: ["orders"],
    flags: { isSet: (name: string) => flags.includes(name) },
    session: {
      routers,
      admin: ([router] = routers) => ({
        getPipeline: () =>
          Promise.resolve(descriptions[routers.indexOf(router!)]),
        clusterStatus: () => Promise.resolve({ nodes: [] }),
        [Symbol.asyncDispose]: () => Promise.resolve(),
      }),
    },
    show: (found: Findings) => shown.push(found),
    fail: (error: unknown) => {
      throw error;
    },
  };
  await status(call as unknown as Call);
  return shown[0]!;
}

Deno.test("status shows the number of a stage type that only a newer router knows", async () => {
  const config = pipelineConfig({ id: "orders" });
  const table = await tableOf({
    config: { ...config, stages: [{ ...config.stages![0], stageType: 99 }] },
    status: {
      enabled: true,
      stageStatuses: {},
      sidecarStatuses: {},
      mirrors: {},
      lags: {},
      lagWarnings: [],
      excludedRouters: [],
      deadLetters: {},
      gaps: {},
    },
  });
  assertEquals(table[1]!.slice(0, 3), ["orders", "in", "99"]);
});

Deno.test("status counts filtered records and dead letters separately from forwarded ones", async () => {
  const config = pipelineConfig({ id: "orders" });
  const table = await tableOf({
    config,
    status: {
      enabled: true,
      stageStatuses: {
        in: {
          ...stage,
          recordsProcessed: 20n,
          recordsFiltered: 5n,
          recordsDeadLettered: 2n,
          avgLatencyMs: 30.087723,
        },
      },
      sidecarStatuses: {},
      mirrors: {},
      lags: {},
      lagWarnings: [],
      excludedRouters: [],
      deadLetters: { in: 1n },
      gaps: {},
    },
  });
  const columns = ["DONE", "FILTERED", "FAILED", "DEAD LETTERS"].map((name) =>
    table[0]!.indexOf(name)
  );
  assertEquals(columns.map((at) => table[1]![at]), ["13", "5", "2", "1"]);
  assertEquals(table[1]![table[0]!.indexOf("LATENCY MS")], "30.09");
});

Deno.test("status shows the gaps of a disabled pipeline, and of a source that was removed", async () => {
  const gaps = { count: 1n, waits: false, summary: "Gap: A", latest: [] };
  const table = await tableOf({
    config: pipelineConfig({ id: "orders" }),
    status: {
      enabled: false,
      stageStatuses: {},
      sidecarStatuses: {},
      mirrors: {},
      lags: {},
      lagWarnings: [],
      excludedRouters: [],
      deadLetters: {},
      gaps: { in: gaps, old: gaps },
    },
  });
  assertEquals(table.slice(1).map((row) => `${row[1]}: ${row.at(-1)}`), [
    "in: the pipeline is disabled; Gap: A",
    "out: the pipeline is disabled",
    "old: the pipeline is disabled; Gap: A",
  ]);
});

Deno.test("status shows the lag of a source, the age of the oldest records, and the dead letters of a removed stage", async () => {
  const rowsWith = async (lag: object) => {
    const [head, ...rows] = await tableOf({
      config: pipelineConfig({ id: "orders" }),
      status: {
        enabled: true,
        stageStatuses: {
          out: { ...stage, recordsBuffered: 9n, oldestMs: 185_000n },
        },
        sidecarStatuses: {},
        mirrors: {},
        gaps: {},
        lags: {
          in: { amount: 0n, unit: "", ageMs: 0n, error: "", ended: "", ...lag },
        },
        lagWarnings: [],
        excludedRouters: [],
        deadLetters: { old: 4n },
      },
    });
    const names = ["STAGE", "LAG", "OLDEST", "DEAD LETTERS", "TROUBLE"];
    return rows.map((row) =>
      names.map((name) => row[head!.indexOf(name)]).join("|")
    );
  };
  assertEquals(
    await rowsWith({ amount: 3n << 20n, unit: "bytes", ageMs: 61_900n }),
    ["in|3.0 MiB|61 s|0|-", "out|-|3 min|0|-", "old|-|-|4|-"],
  );
  assertEquals(
    (await rowsWith({ error: "no server" }))[0],
    "in|unknown|-|0|cannot measure the lag: no server",
  );
  assertEquals(
    (await rowsWith({ amount: 5n, unit: "messages", error: "no leader" }))[0],
    "in|at least 5 messages|-|0|cannot measure the lag: no leader",
  );
  assertEquals(
    (await rowsWith({ unit: "bytes", ended: "it is done" }))[0],
    "in|0 bytes|-|0|the source has ended: it is done",
  );
});

Deno.test("status shows repeats and lost leases only if there are any", async () => {
  const shownWith = async (count: bigint) => {
    const { table, forms, below } = await findingsOf({
      config: pipelineConfig({ id: "orders" }),
      status: {
        enabled: true,
        stageStatuses: { out: { ...stage, recordsRepeated: 7n * count } },
        sidecarStatuses: {},
        mirrors: {},
        gaps: {},
        lags: {},
        lagWarnings: [],
        excludedRouters: [],
        deadLetters: {},
        leasesLost: count,
        partitionsTakenOver: 2n * count,
      },
    });
    const [head, ...rows] = table(), at = head!.indexOf("REPEATED");
    const fields = Object.entries(Object([forms].flat()[1]))
      .filter(([name]) => /repeated|leases|taken/.test(name)).join(" ");
    return [rows.map((row) => row[at]).join(), fields, below];
  };
  assertEquals(await shownWith(0n), [",", "", []]);
  assertEquals(await shownWith(1n), [
    "0,7",
    "records_repeated,7 leases_lost,1 partitions_taken_over,2",
    ["Router http://router:1: leases lost: 1, partitions taken over after a lost lease: 2"],
  ]);
});

Deno.test("status shows the skipped records of each router, if any has some", async () => {
  const skippedAt = async (...counts: (bigint | undefined)[]) => {
    const { table } = await findingsOf(...counts.map((recordsSkipped) => ({
      config: pipelineConfig({ id: "orders" }),
      status: {
        enabled: true,
        stageStatuses: { out: { ...stage, recordsSkipped } },
        sidecarStatuses: {},
        mirrors: {},
        gaps: {},
        lags: {},
        lagWarnings: [],
        excludedRouters: [],
        deadLetters: {},
      },
    })));
    const [head, ...rows] = table();
    return rows.map((row) => row[head!.indexOf("SKIPPED")]).join();
  };
  assertEquals(await skippedAt(undefined), ",");
  assertEquals(await skippedAt(3n, undefined, 4n), "0,7");
});

Deno.test("status adds the routers and the sidecars, unless it has --by-router", async () => {
  const at = (
    recordsProcessed: bigint,
    avgLatencyMs: number,
    trouble = "",
  ) => ({
    out: {
      ...stage,
      recordsProcessed,
      recordsBuffered: 1n,
      avgLatencyMs,
      trouble,
    },
  });
  const descriptions = [at(1n, 10), at(3n, 2, "away")].map((stageStatuses) => ({
    config: pipelineConfig({ id: "orders" }),
    status: {
      enabled: true,
      stageStatuses,
      sidecarStatuses: at(4n, 2, "away"),
      mirrors: {},
      gaps: {},
      lags: {
        in: { amount: 5n, unit: "records", ageMs: 0n, error: "", ended: "" },
      },
      lagWarnings: [],
      excludedRouters: [],
      deadLetters: { out: 2n },
    },
  }));
  const { table, forms } = await findingsWith([], descriptions);
  const [head, source, sink, ...others] = table();
  const cells = ["DONE", "DEAD LETTERS", "WAITING", "LATENCY MS", "TROUBLE"]
    .map((name) => sink![head!.indexOf(name)]);
  assertEquals([cells, others], [["8", "4", "3", "3", "away"], []]);
  assertEquals(source![head!.indexOf("LAG")], "5 records");
  assertEquals([forms].flat().length, 6);
  const apart = await findingsWith(["by-router"], descriptions);
  assertEquals(
    [...new Set(apart.table().map(([router]) => router))],
    ["ROUTER", "http://router:1", "sidecars", "http://router:2"],
  );
});
