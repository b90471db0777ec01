/** The programs of the pages of the library, each in a folder outside the checkout. library_test.ts and readme_test.ts run the others. */
import { assertEquals, assertLessOrEqual } from "@std/assert";
import { DatabaseSync } from "node:sqlite";
import { checkout } from "../../../lib/pack/package_files.ts";
import { blockUnder } from "../../fixtures/manual/manual_blocks.ts";
import { blocksOf } from "../../fixtures/manual/page_blocks.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { Shell } from "../../fixtures/process/shell.ts";

const page = "docs/tasks/library.md";
const table = await blockUnder(page, "Copy data", "ts");
const load = await blockUnder(page, "Your own data and code", "ts");
const sum = await blockUnder(page, "Run once", "ts");
const [router] = blocksOf("docs/reference/library.md", "ts");

/** V8 grows both generations at moments that depend on the load of the machine, and their garbage would move the peak. */
const fixedHeap = "--v8-flags=--max-semi-space-size=16,--max-old-space-size=96";

function outputOf(folder: string, program: string): Promise<string> {
  Deno.writeTextFileSync(`${folder}/main.ts`, program);
  return new Shell(folder).output(
    `deno run ${fixedHeap} --config ${checkout}/deno.json --allow-read --allow-write --allow-env --allow-net=127.0.0.1 --allow-sys main.ts`,
  );
}

Deno.test("copy() loads a table twice, and its error counts a refused row", () =>
  inFolder(async (folder) => {
    Deno.writeTextFileSync(`${folder}/orders.csv`, "id,zip\n1,10115\n");
    for (const _ of [1, 2]) {
      assertEquals(await outputOf(folder, table), "1 []\n");
    }
    Deno.writeTextFileSync(`${folder}/orders.csv`, "id,zip\n1,10115\n2,a,b\n");
    assertEquals(await outputOf(folder, table), "1 refused\n");
    const database = new DatabaseSync(`${folder}/shop.db`);
    const rows = database.prepare("select * from orders").all();
    database.close();
    assertEquals(rows.map(Object.values), [[1, "10115"]]);
  }));

Deno.test("an iterable reaches a callback and a file", () =>
  inFolder(async (folder) => {
    assertEquals(await outputOf(folder, sum), "14 true 0\n");
    assertEquals(
      Deno.readTextFileSync(`${folder}/orders.jsonl`),
      '{"id":1,"total":9}\n{"id":2,"total":5}\n',
    );
  }));

Deno.test("a million objects pass two closures into SQLite in 350 MiB", () =>
  inFolder(async (folder) => {
    // Deno's own memory for compiling the modules must not count.
    await outputOf(
      folder,
      load.replace("1_000_000", "1").replace("shop", "a"),
    );
    const peak = "console.log(process.resourceUsage().maxRSS / 1024);";
    const mib = await outputOf(folder, load + peak);
    const database = new DatabaseSync(`${folder}/shop.db`);
    const sums = database.prepare(
      "select count(distinct id) as ids, sum(total) as total, sum(tax) as tax from orders",
    ).get();
    database.close();
    assertEquals({ ...sums }, { ids: 1e6, total: 49_500_000, tax: 2e6 });
    assertLessOrEqual(Number(mib), 350);
  }));

Deno.test("the router starts, and leaves globals and signals alone", () =>
  inFolder(async (folder) => {
    const program = router!.replaceAll("50051", `${freePort()}`)
      .replaceAll("50052", `${freePort()}`);
    Deno.writeTextFileSync(`${folder}/router.ts`, program);
    const guarded = `
      // Deno adds a global of its own with this module.
      await import("node:module");
      const before = Reflect.ownKeys(globalThis), signals = [];
      Deno.addSignalListener = (signal) => void signals.push(signal);
      await import("./router.ts");
      const added = Reflect.ownKeys(globalThis).filter((name) => !before.includes(name));
      console.log(added, signals, process.eventNames().filter((name) => /^SIG|^un/.test(name)));`;
    assertEquals(await outputOf(folder, guarded), "[] [] []\n");
  }));

Deno.test("the program of the core prints what its page says, and finds its checkpoint again", () =>
  inFolder(async (folder) => {
    const [program] = blocksOf("docs/tasks/core.md", "ts");
    const [printed] = blocksOf("docs/tasks/core.md", "text");
    for (const runs of ["runs: 1", "runs: 2"]) {
      assertEquals(
        await outputOf(folder, program!),
        printed!.replace("runs: 1", runs),
      );
    }
  }));
