/**
 * Goal: in a user's `deno test`, no connector waits for a check of its types. Method: a new copy of the package, for
 * which Deno has kept no result. Deno prints a line for each check.
 */
import { assertEquals } from "@std/assert";
import { clone } from "../../fixtures/manual/manual_blocks.ts";
import { onLoopback } from "../../fixtures/routers/hosted_router.ts";

/** The computed import keeps the package out of the check of this program. */
const program = `
const { copy } = await import(import.meta.resolve("./mod.ts"));
Deno.test("threads of connectors and of a query", async () => {
  await copy("in.csv", "shop.db", { table: "orders" });
  await copy("shop.db", "out.csv", { query: "select sum(id) as total from orders" });
});`;

Deno.test("deno test checks no types in the thread of a connector or a query", async () => {
  const cwd = await clone();
  await using open = new AsyncDisposableStack();
  open.defer(() => Deno.remove(cwd, { recursive: true }));
  await Deno.writeTextFile(`${cwd}/in.csv`, "id\n1\n2\n");
  await Deno.writeTextFile(`${cwd}/shop_test.ts`, program);
  const { code, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["test", ...onLoopback, "shop_test.ts"],
    cwd,
    env: { NO_COLOR: "1" },
  }).output();
  const output = await new Blob([stdout, stderr]).text();
  assertEquals(code, 0, output);
  assertEquals(output.match(/Check .*/gm)?.join("\n"), "Check shop_test.ts");
  assertEquals(await Deno.readTextFile(`${cwd}/out.csv`), "total\n3\n");
});
