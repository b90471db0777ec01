/**
 * Goal: the examples on the pages about pipelines, tests and promises work as written. Method: their commands run in an
 * empty folder, and must print what the page shows.
 */
import { DatabaseSync } from "node:sqlite";
import { assertEquals } from "@std/assert";
import { readSource } from "../../../lib/pack/package_files.ts";
import {
  blockUnder,
  withCommand,
} from "../../fixtures/manual/manual_blocks.ts";
import { blocksOf } from "../../fixtures/manual/page_blocks.ts";
import { Recipe, sectionsOf } from "../../fixtures/manual/recipe.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { freePorts } from "../../fixtures/process/free_ports.ts";

const pipelines = "docs/tasks/pipelines.md";
const firstYaml = (page: string) => blocksOf(page, "yaml")[0]!;
const letterSink = await blockUnder(
  "docs/tasks/letters.md",
  "Send them to a sink",
  "yaml",
);
/** This section needs a router, so it has its own test. */
const sharedSources = sectionsOf(readSource(pipelines)).get("Shared sources")!;

/** Each page, and the files that its commands need. */
const pages: Record<string, Record<string, string>> = {
  [pipelines]: { "orders.yaml": firstYaml(pipelines) },
  "docs/tasks/testing.md": {
    "orders.yaml": firstYaml("docs/tasks/functions.md"),
    "orders.test.yaml": firstYaml("docs/tasks/testing.md"),
  },
  "docs/how-it-works/promises.md": {},
};

for (const [page, files] of Object.entries(pages)) {
  Deno.test(`the commands of ${page} print what it shows`, () =>
    inFolder(async (folder) => {
      const text = readSource(page).replace(sharedSources, "");
      await using reader = new Recipe(text, folder, withCommand);
      for (const file of Object.entries(files)) reader.write(...file);
      await reader.run();
    }));
}

Deno.test("the stages of the manual filter duplicates, look up rows and keep dead letters", () =>
  inFolder(async (folder) => {
    const yamlUnder = (heading: string) =>
      blockUnder(pipelines, heading, "yaml");
    using shop = new DatabaseSync(`${folder}/shop.db`);
    shop.exec(`create table customers (id integer primary key, name text);
      insert into customers values (7, 'Ada')`);
    await using reader = new Recipe("", folder, withCommand);
    reader.write(
      "in.jsonl",
      [[1, 7], [1, 7], [2, 8], [0, 7]].map(([id, customer]) =>
        `${JSON.stringify({ id, customer })}\n`
      ).join(""),
    );
    reader.write(
      "p.yaml",
      `id: p
${letterSink.replace("/mnt/backed-up/", "")}
stages:
- { id: in, connector: { file: { path: in.jsonl } } }
${await yamlUnder("Duplicates")}
${await yamlUnder("In a database")}
- id: name
  function: |
    export default ({ json: { id }, metadata }) => {
      if (id === 0) throw new Error("no id");
      return { json: { id, name: metadata["customer.name"] } };
    };
- { id: out, connector: { file: { path: out.jsonl } } }
edges: [in -> new -> customer -> name -> out]`,
    );
    await reader.shell("conveyor once p.yaml || [ $? = 1 ]");
    assertEquals(reader.read("out.jsonl"), '{"id":1,"name":"Ada"}\n{"id":2}\n');
    assertEquals(
      JSON.parse(reader.read("letters.jsonl")).record.payload_text,
      '{"id":0,"customer":7}',
    );
  }));

Deno.test("the commands for a shared source switch both readers without a warning", async () => {
  await using router = await EmbeddedRouter.start();
  for (const id of ["archive", "billing"]) {
    await router.apply(`id: ${id}
enabled: true
stages: [{ id: in, source: orders }, { id: out, sink: ${id} }]
edges: [in -> out]`);
  }
  await using reader = new Recipe(sharedSources, router.folder, {
    ...withCommand,
    CONVEYOR_ROUTER: router.url,
  });
  assertEquals((await reader.run()).trim().split("\n"), [
    'pipeline "archive" disabled',
    'pipeline "billing" disabled',
    'pipeline "archive" enabled',
    'pipeline "billing" enabled',
  ]);
});

Deno.test("the page about a new version runs staging, a canary and its end", () =>
  inFolder(async (folder) => {
    const page = "docs/tasks/rollout.md";
    const [hook, grpc] = freePorts(2);
    const withPorts = (text: string) => text.replaceAll("8080", `${hook}`);
    const env = {
      ...withCommand,
      CONVEYOR_LISTEN_ADDR: `127.0.0.1:${grpc}`,
      CONVEYOR_HTTP_ADDR: "off",
      CONVEYOR_ROUTER: `http://127.0.0.1:${grpc}`,
    };
    await using reader = new Recipe(withPorts(readSource(page)), folder, env);
    const [pipeline, cases] = blocksOf(page, "yaml");
    reader.write("prices.yaml", withPorts(pipeline));
    reader.write("prices.test.yaml", cases);
    await reader.run();
  }));
