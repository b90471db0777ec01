/** Runs the first example of each page about formats, and compares what it prints with the page. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { pageExample } from "../recipes/page_example.ts";

const block = (page: string, language: string) =>
  pageExample(page, {}, language);

async function assertPrints(folder: OnceFolder, line: string, page: string) {
  const { code, stdout, stderr } = await folder.run(line);
  assertEquals(code, 0, stderr);
  assertEquals(stdout, block(page, "text"));
}

Deno.test("the page of formats converts CSV to JSON lines", async () => {
  using folder = new OnceFolder();
  folder.write("people.csv", block("formats", "csv"));
  folder.write("p.yaml", pageExample("formats"));
  await assertPrints(folder, "once p.yaml", "formats");
});

Deno.test("the page of Parquet writes a folder for each country", async () => {
  using folder = new OnceFolder();
  folder.write("orders.csv", block("parquet", "csv"));
  await folder.write("p.yaml", pageExample("parquet")).once();
  assertEquals(folder.names("lake"), ["country=DE", "country=FR"]);
  // The sink writes the files at the same time, and the source reads the oldest first.
  const { stdout } = await folder.run("copy lake/ -");
  assertEquals(
    stdout.split("\n").sort(),
    block("parquet", "text").split("\n").sort(),
  );
});

Deno.test("the page of schemas writes Avro with a default", async () => {
  using folder = new OnceFolder();
  await folder.write("p.yaml", pageExample("schemas")).once();
  await assertPrints(folder, "copy orders/ -", "schemas");
});

Deno.test("the page of types keeps a leading zero", async () => {
  using folder = new OnceFolder();
  folder.write("orders.csv", block("types", "csv"));
  const { code, stdout, stderr } = await folder.run("copy orders.csv shop.db");
  assertEquals(code, 0, stderr);
  assertStringIncludes(stdout + stderr, block("types", "text"));
});
