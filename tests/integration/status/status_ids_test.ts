/** Goal: `ctl status` takes ids that every object of JavaScript has as a property. */
import { assertEquals } from "@std/assert";
import { AdminClient, Sidecar } from "@conveyor/grpc";
import { edge } from "../../fixtures/flow/pipelines.ts";
import { ctl } from "../../fixtures/process/ctl.ts";
import { RouterSetup } from "../../fixtures/routers/router_setup.ts";

Deno.test("ctl status shows a stage and a source named constructor", async () => {
  await using setup = await RouterSetup.start();
  await using sidecar = new Sidecar({
    sidecarId: "pod",
    routers: setup.url,
    grpcAddr: "127.0.0.1:0",
    httpAddr: "",
  });
  await sidecar.start();
  await using admin = await AdminClient.connect(setup.url);
  await admin.createPipeline({
    id: "p",
    stages: [
      { id: "in", source: "constructor" },
      { id: "constructor", sink: "store" },
    ],
    edges: [edge("in", "constructor")],
  });
  const { stdout, stderr } = await ctl(["status", "--router", setup.url]);
  assertEquals(
    stdout.match(/ the pipeline is disabled/g)?.length,
    2,
    stdout + stderr,
  );
});
