/**
 * Goal: the short examples of the manual work as written. Method: they run in one folder, and the test reads what
 * they have written. A server on loopback stands for the API.
 */
import { DatabaseSync } from "node:sqlite";
import { assertEquals, assertStringIncludes } from "@std/assert";
import {
  blockUnder,
  withCommand,
} from "../../fixtures/manual/manual_blocks.ts";
import { blocksOf } from "../../fixtures/manual/page_blocks.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { Shell } from "../../fixtures/process/shell.ts";

/** Has the towns in one object, and the issues on two pages. */
function serveApi(): Deno.HttpServer<Deno.NetAddr> {
  return Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    ({ url }) => {
      if (url.endsWith("/towns")) {
        return Response.json({ results: [{ town: "Leeds" }] });
      }
      if (url.endsWith("?page=2")) return Response.json([{ id: 2 }]);
      const link = `<${url}>; rel="first", <${url}?page=2>; rel="next"`;
      return Response.json([{ id: 1 }], { headers: { link } });
    },
  );
}

/** Runs the commands of a page that need no database server. */
async function runPage(shell: Shell, page: string): Promise<string> {
  await using api = serveApi();
  const script = blocksOf(page, "sh").filter((it) => !it.includes("_URL"))
    .join("")
    .replaceAll("https://", "http://")
    .replaceAll("api.example.com", `127.0.0.1:${api.addr.port}`);
  return await shell.output(`exec 2>&1; TOKEN=secret\n${script}`);
}

function assertPrints(output: string, page: string): void {
  assertStringIncludes(
    output.replaceAll(/ in [\d.]+ s/g, " in … s"),
    blocksOf(page, "text")[0]!,
  );
}

function rowsOf(path: string, table: string): unknown[][] {
  using database = new DatabaseSync(path, { timeout: 30_000 });
  return database.prepare(`select * from ${table}`).all().map(Object.values);
}

async function linesOf(shell: Shell, files: string): Promise<string[]> {
  return (await shell.output(`cat ${files}`)).trim().split(/\r?\n/);
}

Deno.test("the page of copy works as written", () =>
  inFolder(async (folder) => {
    const shell = new Shell(folder, withCommand), page = "docs/tasks/copy.md";
    assertPrints(await runPage(shell, page), page);
    for (const name of ["shop", "backup", "restored"]) {
      assertEquals(rowsOf(`${folder}/${name}.db`, "orders"), [
        [1, "bell", "10115"],
        [2, "lamp", "80331"],
      ]);
    }
    assertEquals(rowsOf(`${folder}/shop.db`, "towns"), [["Leeds"]]);
    assertEquals(rowsOf(`${folder}/events.db`, "events where user__id"), [[7]]);
    assertEquals(await linesOf(shell, "zips.csv phones.csv"), [
      ...["item,zip", "bell,10115", "lamp,80331"],
      ...["item;phone", "bell;+49 30", "lamp;+49 30"],
    ]);
    assertStringIncludes(
      await shell.output("conveyor copy orders.parquet -"),
      '"item":"lamp"',
    );
  }));

Deno.test("the page of once works as written", () =>
  inFolder(async (folder) => {
    const shell = new Shell(folder, withCommand), page = "docs/tasks/once.md";
    const [load, resume] = blocksOf(page, "sh");
    const [replay, correct] = blocksOf("docs/tasks/letters.md", "sh").slice(-2);
    assertPrints(await shell.output(`exec 2>&1\n${load}`), page);
    await shell.output(resume!);
    await shell.output(`echo 3,many >> stock.csv
      (${resume}) || test $? = 1
      (${replay}) || test $? = 1`);
    await shell.output(
      correct!.replace(
        /^#.*/m,
        "sed s/many/9/g wrong.jsonl > right; mv right wrong.jsonl",
      ),
    );
    assertEquals(rowsOf(`${folder}/stock.db`, "stock"), [
      [1, 2],
      [2, 5],
      [3, 9],
    ]);
    await shell.output("conveyor delete load --force --data-dir state");
  }));

Deno.test("the examples in the reference of once work as written", () =>
  inFolder(async (folder) => {
    const shell = new Shell(folder, withCommand);
    await runPage(shell, "docs/reference/once.md");
    assertEquals(await linesOf(shell, "enriched.jsonl issues.jsonl"), [
      '{"id":1,"zip":"007","sku":"a","town":"Leeds"}',
      '{"id":1,"zip":"007","sku":"b","town":"Leeds"}',
      '{"id":1}',
      '{"id":2}',
    ]);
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
