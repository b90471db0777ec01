/**
 * The contents of the binary. Its real base would have to be downloaded, so Deno itself takes that
 * place, and the result cannot be run.
 */
import { assertEquals } from "@std/assert";
import { checkout } from "../../lib/pack/package_files.ts";
import { inFolder } from "../fixtures/process/in_folder.ts";
import { Shell } from "../fixtures/process/shell.ts";

Deno.test("the binary has the router and the connectors, and nothing of the tests", () =>
  inFolder(async (folder) => {
    const shell = new Shell(checkout, { DENORT_BIN: Deno.execPath() });
    const listed = await shell.output(
      `deno task compile --output ${folder}/conveyor 2>&1`,
    );
    const needed = [
      "sorted-btree",
      "dagre",
      "@grpc",
      "ioredis",
      "croner",
      "saxen",
      "yauzl",
    ];
    const needless = [
      "vega-datasets",
      "playwright",
      "stripe",
      "reflection-client",
      "typescript",
      "core-js",
      "std_assert",
    ];
    assertEquals(
      [...needed, ...needless].filter((name) => listed.includes(name)),
      needed,
    );
    await shell.output(`grep -q "<title>Conveyor" ${folder}/conveyor`);
    await shell.output(`grep -q "the order has no email" ${folder}/conveyor`);
    await shell.output(`grep -q "package conveyor.sink;" ${folder}/conveyor`);
    for (const name of ["RunningRouter", "RunningSidecar", "DriverHost"]) {
      await shell.output(`grep -q "class ${name} " ${folder}/conveyor`);
    }
  }));
