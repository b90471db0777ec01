/**
 * Goal: the recipe `iceberg` stores each acked record once, with exact values. Method: records are pushed to three
 * routers. Each fault comes between a commit and its answer, so each causes a repeat. DuckDB reads the table.
 */
import { assertEquals, AssertionError, assertRejects } from "@std/assert";
import { SourceClient } from "../../../clients/mod.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { onLoopback } from "../../fixtures/routers/hosted_router.ts";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";
import { until } from "../../fixtures/time/until.ts";
import { icebergMissing } from "../../fixtures/servers/iceberg.ts";
import { IcebergProject } from "./project.ts";

const recordsInRound = 1_000;
const routerOptions = { deno: onLoopback };
const repeatsFound = "the table has repeats";

/** The id, the time and the total as DuckDB shows them. A double can hold neither number. */
function rowOf(number: number): string[] {
  return [
    `${2n ** 62n + BigInt(number)}`,
    `2026-03-08 07:30:00.${`${number}1`.padStart(6, "0")}+00`,
    `${9e15 + number}.07`,
  ];
}

function recordOf([id, at, total]: string[]): { text: string } {
  const local = at!.replace(" 07:30", "T13:15").replace("+00", "+05:45");
  return { text: `{"id":${id},"at":"${local}","total":${total}}` };
}

async function assertSurvives(project: IcebergProject): Promise<void> {
  const { folder } = project;
  await using cluster = await RouterCluster.start(3, routerOptions);
  const restartSink = () => project.startSink("holding_sink");
  const restartRouters = () => cluster.restart(cluster.nodes, routerOptions);
  const faults: Record<string, () => unknown> = {
    "only the answer is lost": () => {},
    "the sink dies": restartSink,
    "all processes die": () => Promise.all([restartSink(), restartRouters()]),
    "one router stays dead": () => cluster.nodes[0]!.kill(),
  };
  await restartSink();
  await cluster.apply(
    folder.lines("iceberg.yaml").join("\n")
      .replace("connector: { file: { path: orders.jsonl } }", "source: shop")
      .replace("linger: 30s", "linger: 200ms"),
  );

  const acked: string[][] = [];
  for (const [name, fault] of Object.entries(faults)) {
    await using source = await SourceClient.connect(cluster.urls, "shop");
    const rows = Array.from(
      { length: recordsInRound },
      (_, at) => rowOf(acked.length + at),
    );
    folder.write("hold", "");
    const disturb = async () => {
      await until(() => folder.names().includes("held"));
      await fault();
      Deno.removeSync(`${folder.path}/held`);
    };
    const [outcomes] = await Promise.all([
      source.push(rows.map(recordOf)),
      disturb(),
    ]);
    assertEquals(outcomes.filter(({ error }) => error), [], name);
    acked.push(...rows);
    const found = await project.query(
      'select id::text, "at"::text, total::text from lake order by id',
    );
    assertEquals(
      found.length,
      new Set(found.map(String)).size,
      `${name}: ${repeatsFound}`,
    );
    assertEquals(found, acked, name);
  }
}

testOrSkip(
  icebergMissing,
  "each acked record is stored once after lost answers and kills",
  async () => {
    await using project = await IcebergProject.create();
    await assertSurvives(project);
  },
);

testOrSkip(
  icebergMissing,
  "that test fails if the sink remembers no keys",
  async () => {
    await using project = await IcebergProject.create();
    project.folder.edit(
      "table.py",
      /^REMEMBERED_ROWS = .*/m,
      "REMEMBERED_ROWS = 0",
    );
    await assertRejects(
      () => assertSurvives(project),
      AssertionError,
      repeatsFound,
    );
  },
);
