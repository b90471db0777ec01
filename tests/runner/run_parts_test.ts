import { assertEquals, assertStringIncludes } from "@std/assert";

Deno.test("runAll() ends with the name and the error of a failed test", async () => {
  const path = await Deno.makeTempFile({ suffix: "_test.js" });
  try {
    const test = 'Deno.test("adds up", () => { throw new Error("Got 3"); });';
    await Deno.writeTextFile(path, test);
    const runs = JSON.stringify([{ name: "sums", args: ["test", path] }]);
    const program = `
      import { runAll } from "${import.meta.resolve("./run_parts.ts")}";
      Deno.exit(await runAll(${runs}, 1));`;
    const { code, stdout } = await new Deno.Command(Deno.execPath(), {
      args: ["eval", program],
    }).output();
    const [, end = ""] = new TextDecoder().decode(stdout).split("Failed: sums");
    assertEquals(code, 1);
    assertStringIncludes(end, "adds up");
    assertStringIncludes(end, "Got 3");
  } finally {
    await Deno.remove(path);
  }
});
