/**
 * Goal: the short examples of the manual work as written. Method: they run in one folder, and the test reads what
 * they have written. A server on loopback stands for the API.
 */
import { DatabaseSync } from "node:sqlite";
import { assertEquals, assertStringIncludes } from "@std/assert";
import { blockUnder, withCommand } from "../fixtures/manual/manual_blocks.ts";
import { blocksOf } from "../fixtures/manual/page_blocks.ts";
import { inFolder } from "../fixtures/process/in_folder.ts";
import { Shell } from "../fixtures/process/shell.ts";

Deno.test("the page of examples works as written", () =>
  inFolder(async (folder) => {
    using weather = new DatabaseSync(`${folder}/weather.db`);
    weather.exec(`create table rain (date text, weather text);
      insert into rain values ('2012-01-02', '+rain')`);
    await using api = Deno.serve(
      { hostname: "127.0.0.1", port: 0, onListen() {} },
      ({ url }) =>
        url.endsWith("?page=2")
          ? Response.json([{ id: 2 }])
          : Response.json([{ id: 1 }], {
            headers: {
              link: `<${url}>; rel="first", <${url}?page=2>; rel="next"`,
            },
          }),
    );
    const shell = new Shell(folder, withCommand);
    await shell.output(
      blocksOf("docs/tasks/examples.md", "sh").join("")
        .replace("https://", "http://")
        .replaceAll("api.example.com", `127.0.0.1:${api.addr.port}`),
    );
    assertEquals(
      (await shell.output("cat rain.csv enriched.jsonl issues.jsonl")).trim()
        .split(/\r?\n/),
      [
        "date,weather",
        "2012-01-02,+rain",
        '{"id":1,"zip":"007","sku":"a","town":"Leeds"}',
        '{"id":1,"zip":"007","sku":"b","town":"Leeds"}',
        '{"id":1}',
        '{"id":2}',
      ],
    );
    using copy = new DatabaseSync(`${folder}/copy.db`);
    const rows = "select * from rain";
    assertEquals(copy.prepare(rows).all(), weather.prepare(rows).all());
  }));

Deno.test("the case of the manual passes, and its routing rules choose one way", () =>
  inFolder(async (folder) => {
    const write = (name: string, text: string) =>
      Deno.writeTextFileSync(`${folder}/${name}`, text);
    write("orders.yaml", blocksOf("docs/tasks/functions.md", "yaml")[0]!);
    write("orders.test.yaml", blocksOf("docs/tasks/testing.md", "yaml")[0]!);
    const rules = await blockUnder(
      "docs/tasks/pipelines.md",
      "Conditions",
      "yaml",
    );
    write(
      "rules.yaml",
      `id: rules
stages:
  - id: in
    source: in
${rules.replaceAll(/^(?=.)/gm, "    ")}  - { id: alerts, connector: log }
  - { id: archive, connector: log }
edges: [in -> alerts, in -> archive]`,
    );
    write(
      "rules.test.yaml",
      `cases:
  - name: one way
    input: [{ text: a, type: refund }, { text: b }]
    sinks: { alerts: [{ text: a }], archive: [{ text: b }] }`,
    );
    assertStringIncludes(
      await new Shell(folder, withCommand).output("conveyor test 2>&1"),
      "2 passed, 0 failed",
    );
  }));
