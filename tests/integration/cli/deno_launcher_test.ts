/** Goal: the pipe of `<(…)` reaches Deno through Node.js. Method: the launcher, with a program that prints its files. */
import { assertEquals } from "@std/assert";
import { build, stop } from "esbuild";
import { checkout } from "../../../lib/pack/package_files.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { Shell } from "../../fixtures/process/shell.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";

testOrSkip(
  await new Shell(checkout).lacks("node"),
  "the launcher passes on the descriptors that zsh and bash give to a pipe, and turns off the check for updates",
  () =>
    inFolder(async (folder) => {
      await build({
        stdin: {
          contents:
            `import { runInDeno } from "./lib/cli/process/deno_launcher.ts";
            process.exit(await runInDeno("print.js"));`,
          resolveDir: checkout,
        },
        bundle: true,
        platform: "node",
        format: "esm",
        outfile: `${folder}/launch.mjs`,
      }).finally(stop);
      Deno.writeTextFileSync(
        `${folder}/print.js`,
        "console.log(Deno.args.map((path) => Deno.readTextFileSync(path)).join(), Deno.env.get('DENO_NO_UPDATE_CHECK'))",
      );
      const line =
        "env -u DENO_NO_UPDATE_CHECK node launch.mjs /dev/fd/11 <(printf b) 11< <(printf a)";
      const output = await new Shell(folder).output(`bash -c '${line}'`);
      assertEquals(output.trim(), "a,b 1");
    }),
);
