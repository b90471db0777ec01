/** Goal: each release has its own version, and all that states a version follows `deno.json`. */
import {
  assertEquals,
  assertNotEquals,
  assertStringIncludes,
} from "@std/assert";
import { parse } from "yaml";
import manifest from "../../deno.json" with { type: "json" };
import { readSource } from "../../lib/pack/package_files.ts";
import { RouterServer } from "../../lib/router/router_server.ts";
import { ctl } from "../fixtures/process/ctl.ts";
import { inFolder } from "../fixtures/process/in_folder.ts";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import {
  lastRelease,
  packageOf,
  releaseMissing,
} from "../fixtures/releases/released_source.ts";

const { version } = manifest;

testOrSkip(
  await releaseMissing(lastRelease),
  "the last release has another version",
  async () => {
    const released = await Deno.readTextFile(
      `${await packageOf(lastRelease)}deno.json`,
    );
    assertNotEquals(
      JSON.parse(released).version,
      version,
      `${lastRelease} has this version: raise it in deno.json`,
    );
  },
);

Deno.test("the chart and the page for upgrades have the version", () => {
  assertEquals(
    parse(readSource("docs/deploy/chart/Chart.yaml")).version,
    version,
  );
  assertStringIncludes(readSource("docs/tasks/upgrade.md"), version);
});

Deno.test("--version, nodes and the metric show the version", () =>
  inFolder(async (dataDir) => {
    await using router = new RouterServer({
      grpcAddr: "127.0.0.1:0",
      httpAddr: "127.0.0.1:0",
      dataDir,
    });
    const { http } = await router.start();
    assertEquals(
      (await ctl(["--version"])).stdout,
      `@conveyor/grpc ${version}\n`,
    );
    const nodes = ["nodes", "--router", router.url];
    assertStringIncludes(
      (await ctl(nodes)).stderr,
      `Router 1 has version ${version}\n`,
    );
    const { stdout } = await ctl([...nodes, "-o", "json"]);
    assertEquals(JSON.parse(stdout).version, version);
    const metrics = await fetch(`http://${http}/metrics`);
    assertStringIncludes(
      await metrics.text(),
      `conveyor_build_info{version="${version}"} 1`,
    );
  }));
