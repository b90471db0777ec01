/**
 * Goal: the sink of the recipe `iceberg` changes no value, and stores each record once. Method: cases in Python call
 * it through gRPC, disturb its commits, and read the table with DuckDB.
 */
import { assertEquals, assertMatch } from "@std/assert";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { icebergMissing } from "../servers/iceberg.ts";
import { seaweedMissing, SeaweedServer } from "../servers/seaweedfs.ts";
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
