import { assert, assertEquals, assertThrows } from "@std/assert";
import { init } from "../../../../../lib/cli/commands/init/init.ts";
import { templates } from "../../../../../lib/cli/commands/init/templates.ts";
import type { RecordFunction as InProject } from "../../../../../docs/recipes/conveyor.d.ts";
import type { RecordFunction } from "../../../../../lib/sdk/mod.ts";
import { readSource } from "../../../../../lib/pack/package_files.ts";
import {
  templatesModule,
  templatesPath,
} from "../../../../../lib/pack/templates.ts";
import { runInProcess } from "../../../../fixtures/process/in_process.ts";
import { OnceFolder } from "../../../../fixtures/process/once_folder.ts";

/** The type check fails if the types of a project promise more than a function gets. */
export const fits = (written: InProject): RecordFunction => written;

const write = (...words: string[]) => init({ words, say: () => {} });

Deno.test("the templates are the recipes of the manual, and each router of theirs grants what it needs", () => {
  assert(
    readSource(templatesPath) === templatesModule(),
    'run "deno task options"',
  );
  // A router grants everything only on loopback, which is its default without tokens.
  const ungranted = /--tokens|--listen-addr (?!127\.0\.0\.1:)/;
  assertEquals(templates.filter(({ steps }) => ungranted.test(steps)), []);
});

Deno.test("init writes nothing if a file or a link is in its way", () => {
  using folder = new OnceFolder();
  folder.write("orders.csv", "mine\n");
  Deno.symlinkSync(`${folder.path}/absent`, `${folder.path}/clean.ts`);
  assertThrows(
    () => write("start", folder.path),
    Error,
    "it has clean.ts, orders.csv already",
  );
  assertThrows(
    () => write("start", `${folder.path}/orders.csv`),
    Error,
    "Cannot write a project",
  );
  assertThrows(
    () => write("shop", folder.path),
    Error,
    "conveyor init start shop",
  );
  assertEquals(folder.names(), ["clean.ts", "orders.csv"]);
  assertEquals(folder.lines("orders.csv"), ["mine"]);
});

Deno.test("init adds a second recipe to a project, and each pipeline finds the schema", () => {
  using folder = new OnceFolder();
  for (const name of ["start", "deploy"]) write(name, folder.path);
  for (const file of ["pipeline.yaml", "pipelines/prices.yaml"]) {
    const [, link] = folder.lines(file)[0]!.split("$schema=");
    const schema = Deno.readTextFileSync(
      new URL(link!, `file://${folder.path}/${file}`),
    );
    assertEquals(JSON.parse(schema).title, "Conveyor pipeline");
  }
});

Deno.test("init keeps the schema of another version, and adds the recipe", () => {
  using folder = new OnceFolder();
  folder.write("conveyor.schema.json", "{}\n");
  write("webhook", folder.path);
  assert(folder.lines("hooks.yaml").includes("buffer: disk"));
  assertEquals(folder.lines("conveyor.schema.json"), ["{}"]);
});

Deno.test("the help of init names each recipe and no flag for routers, though init accepts those", async () => {
  const { stdout } = await runInProcess("conveyor", ["init", "--help"], {});
  const lines = stdout.replace(/ +/g, " ").split("\n");
  for (const { name, title } of templates) {
    assert(lines.includes(` ${name} ${title}`), stdout);
  }
  assertEquals(stdout.match(/--[\w-]+/g), ["--help"]);

  using folder = new OnceFolder();
  const flags = ["--router", "http://127.0.0.1:1", "--timeout-ms", "5"];
  await runInProcess("conveyor", ["init", "start", folder.path, ...flags], {});
  assert(folder.names().includes("pipeline.yaml"));
});
