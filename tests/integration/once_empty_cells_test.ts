/** Goal: the commands that run a pipeline say that a condition reads an empty cell as 0, and their advice works. */
import { assertEquals, assertMatch } from "@std/assert";
import { runInProcess } from "../fixtures/process/in_process.ts";
import { OnceFolder } from "../fixtures/process/once_folder.ts";

const low = "int(record.json.stock) < 10";
const warning = /^In a condition behind "read", record.json.stock is empty/m;

function folderWith(expression: string): OnceFolder {
  return new OnceFolder()
    .write("in.csv", "name,stock\nchair,3\nlamp,\ntable,40\n")
    .pipeline({
      read: { connector: { file: { path: "in.csv" } } },
      out: { connector: { file: { path: "out.csv" } } },
    }, {
      edges: [{
        from_stage: "read",
        to_stage: "out",
        condition: { expression },
      }],
    });
}

Deno.test("once warns of an empty cell, until the condition tests for it", async () => {
  using folder = folderWith(low);
  const report = await folder.once();
  const [text, ...others] = report["warnings"] as string[];
  assertMatch(text!, warning);
  assertEquals([others, report["condition_failures"]], [[], []]);
  assertEquals(folder.lines("out.csv"), ["name,stock", "chair,3", "lamp,"]);

  using mended = folderWith(text!.split("as in ")[1]!.replace("…", low));
  assertEquals((await mended.once())["warnings"], []);
  assertEquals(mended.lines("out.csv"), ["name,stock", "chair,3"]);
});

Deno.test("run warns of an empty cell", async () => {
  using folder = folderWith(low);
  const { stdout, stderr } = await runInProcess(
    "conveyor",
    ["run", "p.yaml", "--input", "in.csv"],
    { cwd: folder.path },
  );
  assertMatch(stderr, warning);
  assertMatch(stdout, /lamp/);
});
