import { assertEquals } from "@std/assert";
import { AdminClient } from "@conveyor/grpc";
import { pipelinePageBytes } from "../../lib/router/handlers/admin/pipeline_page.ts";
import { adminService } from "../../proto/services.ts";
import { pipelineConfig } from "../fixtures/flow/pipelines.ts";
import { StateCluster } from "../fixtures/state/state_cluster.ts";

Deno.test("describePipelines() reads all pages", async () => {
  await using cluster = await StateCluster.start(1);
  const { calls } = cluster.node(1);
  const admin = new AdminClient(calls);
  const description = "x".repeat(pipelinePageBytes / 2);
  for (const id of "abc") {
    await admin.createPipeline(
      pipelineConfig({ id, description, enabled: id !== "b" }),
    );
  }
  const { message } = await calls.unary(adminService.methods.listPipelines, {
    includeDisabled: true,
    includeStatus: true,
  });
  assertEquals([message.statuses.length, message.nextPageToken], [2, "c"]);
  const options = { includeSidecars: true };
  assertEquals(
    await admin.describePipelines(options),
    await Promise.all(
      [..."abc"].map(async (id) => (await admin.getPipeline(id, options))!),
    ),
  );
});
