/** The package `@conveyor/client`, installed from its tarball. The shop's test runs it with a router. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { checkout } from "../../../lib/pack/package_files.ts";
import packageJson from "../../../package.json" with { type: "json" };
import { installClient } from "../../fixtures/package/installed_client.ts";
import { packInto } from "../../fixtures/package/tarballs.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { Shell } from "../../fixtures/process/shell.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";

const arrived =
  '5000 {"card":"*","id":9007199254740993,"price":1.10,"rate":0.12345678901234567890} InvalidArgument\n';
const { esbuild, typescript } = packageJson.devDependencies;
const tsc = "bin/tsc --strict --skipDefaultLibCheck --target es2020";

testOrSkip(
  await new Shell(checkout).lacks("npm"),
  "the small package works in each kind of project",
  (t) =>
    inFolder(async (folder) => {
      const user = await installClient(folder, packInto);
      await t.step(
        "it is small, and brings no other package and no script",
        async () => {
          assert(parseInt(await user.output("du -sk node_modules")) < 3_000);
          const { packages } = JSON.parse(
            await user.output("cat package-lock.json"),
          );
          const own = "node_modules/@conveyor/client";
          assertEquals(Object.keys(packages), ["", own]);
          assertEquals(packages[own].hasInstallScript, undefined);
        },
      );
      await t.step("the program of its README serves a transform", async () => {
        const readme = await user.output(
          "cat node_modules/@conveyor/client/README.md",
        );
        const port = String(freePort());
        const program = /```ts\n(.*?)```/s.exec(readme)![1]!.replace(
          "50061",
          port,
        );
        const caller = `
          import { TransformClient } from "@conveyor/client";
          const client = await TransformClient.connect("http://127.0.0.1:${port}", "upper");
          const records = [{ id: { sourceId: "s", sequenceNumber: 1n }, text: "tea" }];
          const { results } = await client.processBatch({ records });
          console.log(new TextDecoder().decode(results[0].outputRecords[0].payload));
          process.exit();`;
        assertEquals(
          await user.output(
            `node --input-type=module <<'END'\n${program}${caller}\nEND`,
          ),
          "TEA\n",
        );
      });
      await t.step("it has the license of each bundled package", async () => {
        const path = "node_modules/@conveyor/client/LICENSES.txt";
        const text = await user.output(`cat ${path}`);
        assertMatch(text, /# @grpc\/grpc-js .*\s+Apache License/);
        assertMatch(text, /# @js-sdsl\/ordered-map .*\s+MIT License/);
      });
      await user.output(
        `npm install --prefer-offline esbuild@${esbuild} typescript@${typescript} typescript-6@npm:typescript@6
      cp ${checkout}/tests/fixtures/package/{small_flow.ts,opened_stream.mjs,watch_builtins.mjs} .
      cp small_flow.ts flow.mts; cp small_flow.ts flow.cts`,
      );
      await t.step(
        "its types compile under each module resolution",
        async () => {
          for (
            const flags of [
              "--module node16 flow.mts flow.cts",
              "--module nodenext --noEmit flow.mts flow.cts",
              "--module esnext --moduleResolution bundler --noEmit small_flow.ts",
            ]
          ) {
            await user.output(
              `node_modules/typescript/${tsc} ${flags} >&2`,
            );
          }
          // TypeScript 7 has removed this resolution.
          await user.output(
            `node_modules/typescript-6/${tsc} --module commonjs --moduleResolution node10 --ignoreDeprecations 6.0 --noEmit small_flow.ts >&2`,
          );
        },
      );
      await t.step(
        "by import and require, numbers keep their digits and no built-in changes",
        async () => {
          const watched = `node --import ./watch_builtins.mjs`;
          assertEquals(await user.output(`${watched} flow.mjs`), arrived);
          assertEquals(
            await user.output(
              `${watched} --no-experimental-require-module flow.cjs`,
            ),
            arrived,
          );
          assertEquals(
            await user.output(
              `echo 'Set.prototype.has2 = Map.prototype.forEach = () => {}' > patch.cjs; ${watched} patch.cjs`,
            ),
            "changed globalThis.Map.prototype.forEach\nchanged globalThis.Set.prototype.has2\n",
          );
        },
      );
      await t.step(
        "another copy of the library loses no change in silence",
        async () => {
          const program = `${checkout}/tests/fixtures/package/other_copy.ts`;
          assertEquals(
            await user.output(
              `deno run -A --config ${checkout}/deno.json ${program}`,
            ),
            'refused\n{"card":"*"}\n',
          );
        },
      );
      await t.step("a stream has its headers before any message", async () => {
        const printed = await user.output(`node opened_stream.mjs`);
        assertEquals(printed, "200 undefined\n");
      });
      await t.step("it runs under Deno", async () => {
        assertEquals(await user.output("deno run -A flow.mts"), arrived);
      });
      for (
        const [format, file] of [
          ["esm", "../bundle.mjs"],
          ["cjs", "../bundle.cjs"],
        ]
      ) {
        await t.step(`a bundle as ${format} needs no other file`, async () => {
          assertEquals(
            await user.output(
              `node_modules/.bin/esbuild small_flow.ts --bundle --minify --platform=node --format=${format} --outfile=${file}
          node ${file}`,
            ),
            arrived,
          );
        });
      }
    }),
);
