import { existsSync } from "node:fs";
import { assertEquals, assertMatch } from "@std/assert";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { blocksOf } from "../../fixtures/manual/page_blocks.ts";
import { pageExample } from "../recipes/page_example.ts";

function linesIn(folder: string): string[] {
  if (!existsSync(folder)) return [];
  return Array.from(Deno.readDirSync(folder), ({ name }) => name)
    .filter((name) => !name.startsWith(".")).sort()
    .flatMap((name) =>
      Deno.readTextFileSync(`${folder}/${name}`).trim().split("\n")
    );
}

Deno.test("file runs the documented pipeline, and loses nothing to a rotation and a kill", async () => {
  await using router = await HostedRouter.start();
  const { folder } = router;
  const refused = await router.tryApply(pageExample("file"));
  assertMatch(refused.stderr, /Cannot read "incoming\/\*.csv"/);
  Deno.mkdirSync(`${folder}/incoming`);
  assertMatch(await router.apply(pageExample("file")), /No file matches/);
  const path = `${folder}/incoming/a.csv`;
  const numbers = Array.from({ length: 50_000 }, (_, n) => n);
  Deno.writeTextFileSync(path, `n\n${numbers.join("\n")}\n`);
  const lines = (): string[] => linesIn(`${folder}/converted`);
  await until(() => lines().length > 0);
  Deno.renameSync(path, `${folder}/incoming/b.csv`);
  await router.restart();
  Deno.writeTextFileSync(path, "n\n1,2\nlast\n");
  await until(async () =>
    (await router.stage("import", "read"))?.recordsDeadLettered === 1n
  );
  await until(() => lines().at(-1) === '{"n":"last"}');
  assertEquals(
    [...new Set(lines())],
    [...numbers, "last"].map((n) => `{"n":"${n}"}`),
  );
  assertMatch((await router.ctl("letters", "list")).stdout, /a.csv": line 2/);
});

Deno.test("file sends a bad line along the documented edge", async () => {
  await using router = await HostedRouter.start();
  Deno.writeTextFileSync(`${router.folder}/a.jsonl`, "1\n{\n2");
  await router.apply(`id: once
enabled: true
stages:
  - { id: read, connector: { file: { path: a.jsonl } } }
  - { id: write, connector: { file: { path: out/a.txt } } }
  - { id: quarantine, connector: { file: { path: bad/a.txt } } }
${blocksOf("docs/reference/connectors/formats.md", "yaml").at(-1)}`);
  await until(() => linesIn(`${router.folder}/out`).join() === "1,2");
  await until(() => linesIn(`${router.folder}/bad`).join() === "{");
  await router.process.line("line 2 is not JSON");
});

Deno.test("stdout runs the documented pipeline", async () => {
  await using router = await HostedRouter.start();
  await router.apply(pageExample("stdout"));
  await until(() => router.process.stdout.endsWith("3\n"));
  assertEquals(router.process.stdout, "n\n1\n2\n3\n");
});

Deno.test("file needs a grant for the target of a link", async () => {
  await using router = await HostedRouter.start({
    args: ["--connector-dirs=in"],
  });
  Deno.mkdirSync(`${router.folder}/in`);
  Deno.writeTextFileSync(`${router.folder}/outside`, "1\n");
  Deno.symlinkSync("../outside", `${router.folder}/in/link`);
  const copy = (from: string, to: string) => `id: copy
stages:
  - { id: read, connector: { file: { path: "in/${from}" } } }
  - { id: write, connector: { file: { path: "in/${to}" } } }
edges: [read -> write]`;
  Deno.symlinkSync("../missing", `${router.folder}/in/link2`);
  for (
    const file of [copy("link", "a"), copy("a", "link"), copy("a", "link2")]
  ) {
    assertMatch((await router.tryApply(file)).stderr, /may not use "in\/link/);
  }
  Deno.writeTextFileSync(`${router.folder}/in/list`, "2\n");
  assertMatch(
    await router.apply(`enabled: true\n${copy("li*", "a")}`),
    /"in\/link" is skipped.*--connector-dirs/,
  );
  await until(async () =>
    /in\/link.*--connector-dirs/s.test((await router.ctl("status")).stdout)
  );
  const copied = `${router.folder}/in/a`;
  await until(() => existsSync(copied) && Deno.readTextFileSync(copied) !== "");
  assertEquals(Deno.readTextFileSync(copied), "2\n");
  for (const name of ["link", "link2"]) {
    Deno.removeSync(`${router.folder}/in/${name}`);
  }
  await until(async () =>
    !(await router.ctl("status")).stdout.includes("in/link")
  );
});

Deno.test("file clears its error from the status without a new record", async () => {
  await using router = await HostedRouter.start();
  const hasError = async () =>
    (await router.ctl("status")).stdout.includes("Cannot read");
  const incoming = `${router.folder}/incoming`;
  Deno.mkdirSync(incoming);
  await router.apply(pageExample("file"));
  Deno.removeSync(incoming);
  await until(hasError);
  Deno.mkdirSync(incoming);
  await until(async () => !await hasError());
});
