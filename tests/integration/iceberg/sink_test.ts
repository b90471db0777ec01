/**
 * Goal: the sink of the recipe `iceberg` changes no value, and stores each record once. Method: cases in Python call
 * it through gRPC, disturb its commits, and read the table with DuckDB.
 */
import { assertEquals, assertMatch } from "@std/assert";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { icebergMissing } from "../../fixtures/servers/iceberg.ts";
import {
  seaweedMissing,
  SeaweedServer,
} from "../../fixtures/servers/seaweedfs.ts";
import { IcebergProject } from "./project.ts";

async function assertPasses(
  project: IcebergProject,
  modules: string,
): Promise<void> {
  const { code, stderr } = await project.shell.run(
    `python -m unittest ${modules}`,
  );
  assertEquals(code, 0, stderr);
  assertMatch(stderr, /^Ran [1-9]/m);
}

testOrSkip(
  icebergMissing,
  "values and commits with a SQLite catalog",
  async () => {
    await using project = await IcebergProject.create();
    await assertPasses(project, "value_cases commit_cases catalog_cases");
  },
);

testOrSkip(
  icebergMissing ?? seaweedMissing,
  "commits with a REST catalog and S3",
  async () => {
    await using server = await SeaweedServer.start();
    await using project = await IcebergProject.create();
    project.useCatalog(server);
    await assertPasses(project, "commit_cases");
  },
);

testOrSkip(
  icebergMissing,
  "a router with follow reads later lines",
  async () => {
    await using project = await IcebergProject.create();
    const { folder } = project;
    await project.startSink();
    await using router = await HostedRouter.start({
      cwd: folder.path,
      args: ["--connector-dirs", folder.path],
    });
    await router.apply(
      folder.lines("iceberg.yaml").join("\n")
        .replace("orders.jsonl", "orders.jsonl, follow: true")
        .replace("linger: 30s", "linger: 200ms"),
    );
    const written = async () =>
      (await router.stage("iceberg", "lake"))?.recordsProcessed;
    await until(async () => await written() === 3n);
    folder.write("orders.jsonl", '{"id":4}\n', true);
    await until(async () => await written() === 4n);
    assertEquals(await project.query("select count(*) from lake"), [[4]]);
  },
);
