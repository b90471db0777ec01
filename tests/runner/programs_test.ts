import { existsSync, globSync } from "node:fs";
import { assertEquals, assertStringIncludes } from "@std/assert";
import manifest from "../../deno.json" with { type: "json" };
import { programOf, tasks } from "./programs.ts";

async function task(...args: string[]): Promise<[number, string]> {
  const { code, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["task", "--quiet", ...args],
  }).output();
  const decoder = new TextDecoder();
  return [code, decoder.decode(stdout) + decoder.decode(stderr)];
}

Deno.test("each program of a task exists", () => {
  for (const [name, task] of Object.entries(tasks)) {
    assertEquals(
      Reflect.get(manifest.tasks, name),
      `deno run -A tests/run_program.ts ${name}`,
    );
    const files = Object.keys(task.programs).map((program) =>
      programOf(task, [program])!.at(-1)!
    );
    assertEquals(files.filter((file) => !existsSync(file)), []);
  }
});

Deno.test("bench without a name runs the files that call Deno.bench, and checks no types", () => {
  const files = globSync("tests/bench/**/*.ts")
    .filter((path) => Deno.readTextFileSync(path).includes("Deno.bench("))
    .map((path) => path.replaceAll("\\", "/"));
  assertEquals(
    programOf(tasks.bench, []),
    ["bench", "-A", "--no-check", ...files.sort()],
  );
});

Deno.test("a task passes arguments to its program, and returns its exit code", async () => {
  const [code, text] = await task("sim", "--seeds", "0");
  assertEquals(code, 2);
  assertStringIncludes(text, "--seeds");
});

Deno.test("a task lists its names if the name is unknown or missing", async () => {
  for (const args of [["constructor"], ["--seed", "1"]]) {
    const [code, text] = await task("kills", ...args);
    assertEquals(code, 64);
    assertStringIncludes(
      text,
      "The names are: advice, backlog, buffer, connectors, control,",
    );
  }
});
