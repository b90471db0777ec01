/** Goal: the levels of a record cost a target no more than its bytes. Method: `copy` writes 100 levels, under a timeout. */
import { assertEquals, assertStringIncludes } from "@std/assert";

const thread = Array.from({ length: 100 })
  .reduce((quotes) => ({ text: "yes", quotes }), { text: "innermost" });
const command = new URL("../../clients/ctl/conveyor.ts", import.meta.url).href;

async function copy(cwd: string, ...args: string[]): Promise<void> {
  const { code, stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["run", "-A", command, "copy", ...args],
    cwd,
    signal: AbortSignal.timeout(60_000),
  }).output();
  assertEquals(code, 0, new TextDecoder().decode(stderr));
}

for (const target of ["a.parquet", "a.csv", "a.json", "a.db"]) {
  Deno.test(`a record of 100 levels arrives in ${target}`, async () => {
    const folder = await Deno.makeTempDir();
    try {
      await Deno.writeTextFile(
        `${folder}/in.jsonl`,
        `${JSON.stringify(thread)}\n`,
      );
      const table = target === "a.db" ? ["--table", "in"] : [];
      await copy(folder, "in.jsonl", target);
      await copy(folder, target, "back.jsonl", ...table);
      assertStringIncludes(
        await Deno.readTextFile(`${folder}/back.jsonl`),
        "innermost",
      );
    } finally {
      await Deno.remove(folder, { recursive: true });
    }
  });
}
