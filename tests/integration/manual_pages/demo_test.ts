/**
 * Goal: the sums at the end of the demo are correct, and it lists its flags. Method: it runs as the README
 * says, in a clone whose path has a space and an accent.
 */
import { cpSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { assert, assertEquals } from "@std/assert";
import { inFolder } from "../../fixtures/process/in_folder.ts";

const root = fileURLToPath(new URL("../../../", import.meta.url));

Deno.test("task demo ends with correct sums", (t) =>
  inFolder(async (folder) => {
    const cwd = `${folder}/José's Projects`;
    const filter = (path: string) =>
      !/^(\.git|node_modules|dist|data|docs)$/.test(path.slice(root.length));
    cpSync(root, cwd, { recursive: true, filter });
    for (const flags of [[], ["--nodes", "3"]]) {
      await t.step(flags.join(" ") || "without flags", async () => {
        const { code, stdout, stderr } = await new Deno.Command(
          Deno.execPath(),
          {
            args: ["task", "--quiet", "demo", ...flags],
            cwd,
            env: { NO_COLOR: "1" },
          },
        ).output();
        const decoder = new TextDecoder();
        const said = decoder.decode(stdout);
        assertEquals(code, 0, said + decoder.decode(stderr));
        assert(said.includes("all 54 sums agree"), said);
      });
    }
  }));

for (
  const [flags, code, says] of [
    [["--nodes", "many"], 64, '"many"'],
    [["--node", "3"], 64, "--node is not an argument of the demo"],
    [["--help"], 0, "Usage: deno task demo"],
  ] as const
) {
  Deno.test(`task demo ${flags.join(" ")} prints its flags`, async () => {
    const ended = await new Deno.Command(Deno.execPath(), {
      args: ["task", "--quiet", "demo", ...flags],
      cwd: root,
    }).output();
    assertEquals(ended.code, code);
    const said = code === 0 ? ended.stdout : ended.stderr;
    assert(new TextDecoder().decode(said).includes(says));
  });
}
