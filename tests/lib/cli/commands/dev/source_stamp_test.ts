import { assertEquals } from "@std/assert";
import { sourceStamp } from "../../../../../lib/cli/commands/dev/source_stamp.ts";
import { OnceFolder } from "../../../../fixtures/process/once_folder.ts";

const files = {
  "a.ts": 'import "./b.ts"; const log = { file: "out.txt" };',
  "b.ts": 'require("./c.cjs");',
  "c.cjs": "",
  "a.py": "import os\nfrom parts.b import row",
  "parts/b.py": "",
  "go/main.go": "",
  "go/out.txt": "",
  "go/node_modules/d.js": "",
  "out.txt": "",
};

Deno.test("a program's stamp follows its sources and their imports, but not its output", async () => {
  using folder = new OnceFolder();
  for (const path of ["parts", "go/node_modules"]) {
    Deno.mkdirSync(`${folder.path}/${path}`, { recursive: true });
  }
  for (const [path, text] of Object.entries(files)) folder.write(path, text);
  const followedBy = async (line: string): Promise<string[]> => {
    const command = line.replaceAll("~", folder.path);
    const followed: string[] = [];
    for (const [path, text] of Object.entries(files)) {
      const before = await sourceStamp(command);
      folder.write(path, `${text}\n`);
      if (await sourceStamp(command) !== before) followed.push(path);
      folder.write(path, text);
    }
    return followed;
  };
  assertEquals(await followedBy("node '~/a.ts'"), ["a.ts", "b.ts", "c.cjs"]);
  assertEquals(await followedBy("python ~/a.py ~/out.txt"), [
    "a.py",
    "parts/b.py",
  ]);
  assertEquals(await followedBy("go run ~/go"), ["go/main.go"]);
});
