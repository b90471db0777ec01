import { assertMatch } from "@std/assert";
import { checkout } from "../../../lib/pack/package_files.ts";
import {
  oldDenoMissing,
  runInOldDeno,
} from "../../fixtures/servers/old_deno.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { onLoopback } from "../../fixtures/routers/hosted_router.ts";

const entries = {
  "the server": [
    `${checkout}/server.ts`,
    "--listen-addr=127.0.0.1:0",
    "--http-addr=off",
  ],
  "the command": [
    `${checkout}/clients/conveyor.ts`,
    "copy",
    "a.jsonl",
    "b.csv",
  ],
  "the library": [`--config=${checkout}/deno.json`, "program.js"],
};

for (const [name, args] of Object.entries(entries)) {
  testOrSkip(
    oldDenoMissing,
    `under an old Deno, ${name} first says how to get the right one`,
    async () => {
      using folder = new OnceFolder();
      folder.write("a.jsonl", '{"id":1}\n').write(
        "program.js",
        `import { RouterServer } from "${
          import.meta.resolve("../../../mod.ts")
        }";
      new RouterServer();`,
      );
      assertMatch(
        await runInOldDeno([...onLoopback, ...args], folder.path),
        /^.*WARN Deno 2\.6\.3 cannot be used.*npm install -g.* deno@/,
      );
    },
  );
}
