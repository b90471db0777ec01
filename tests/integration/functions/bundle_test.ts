/** Goal: a function can import files and packages. Method: the real bundler, and the real sandbox. */
import { assert, assertEquals, assertRejects } from "@std/assert";
import { loadPipelines } from "../../../lib/pipelines/files/pipeline_file.ts";
import manifest from "../../../deno.json" with { type: "json" };
import { ConveyorError } from "../../../lib/base/errors.ts";
import { hosted, resultsOf } from "../../fixtures/drivers/function_calls.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";

/** The stored code of a function whose pipeline file is in a new folder with these files. */
async function stored(
  written: unknown,
  files: Readonly<Record<string, string>> = {},
): Promise<string> {
  let code = "";
  await inFolder(async (root) => {
    const folder = `${root}/my #1 pipelines`;
    Deno.mkdirSync(`${folder}/lib`, { recursive: true });
    for (const [name, text] of Object.entries(files)) {
      Deno.writeTextFileSync(`${folder}/${name}`, text);
    }
    const [pipeline] = await loadPipelines(
      `${folder}/p.yaml`,
      `id: p
stages:
  - { id: in, source: in }
  - { id: f, function: ${JSON.stringify(written)} }
  - { id: out, sink: out }
edges: [in -> f -> out]`,
    );
    assertEquals(
      [...Deno.readDirSync(folder)].filter(({ name }) =>
        name !== "lib" && !(name in files)
      ),
      [],
    );
    code = pipeline!.config.stages[1]!.function!.code;
  });
  return code;
}

const util = `type Text = string;

export function shout(text: Text): Text {
  if (text === "util") throw new Error("no");
  return text.toUpperCase();
}`;

Deno.test("an error names a file with a space, an accent, # or % as the folder does", async () => {
  const files = {
    "lib/é #1.ts": util,
    "50%41 ü.ts": `import { shout } from "./lib/é %231.ts";
export default (r) => r.text === "own" ? r.no.such : { text: shout(r.text) };`,
  };
  await using it = hosted(await stored({ file: "50%41 ü.ts" }, files));
  const results = await resultsOf(it, ["util", "own"]);
  assertEquals(results.map((text) => /\(line .*/.exec(`${text}`)?.[0]), [
    "(line 4 of lib/é #1.ts)",
    "(line 2 of 50%41 ü.ts)",
  ]);
});

Deno.test("code in a pipeline file imports files, and its bundle is the same in any folder", async () => {
  const code = `import { shout } from "./lib/util.ts";
import names from "./names.json" with { type: "json" };
export default (r) => {
  if (r.text === "own") throw new Error("no");
  return { text: shout(names[r.text] ?? r.text) };
};`;
  const files = { "lib/util.ts": util, "names.json": '{"a":"ann"}' };
  const bundle = await stored(code, files);
  await using it = hosted(bundle);
  assertEquals(await resultsOf(it, ["a", "util", "own"]), [
    "ANN",
    "no (line 4 of lib/util.ts)",
    "no (line 4 of the function)",
  ]);
  assertEquals(await stored(code, files), bundle);
  assertEquals(await stored(bundle), bundle);
});

Deno.test("a file imports a CommonJS package, and an error in the package names the user's line", async () => {
  const bundle = await stored(
    { file: "lib/f.ts" },
    {
      "package.json": '{ "dependencies": { "absent": "file:absent.tgz" } }',
      "lib/util.ts": util,
      "lib/f.ts": `import { parse } from "${manifest.imports.yaml}";
import { shout } from "./util.ts";
const ready = await Promise.resolve("ready");
export default (r) => {
  const { a } = parse(r.text);
  if (a === "own") throw new Error(ready);
  return { text: shout(a) };
};`,
    },
  );
  await using it = hosted(bundle);
  const results = await resultsOf(it, ["a: b", "a: util", "a: own", "a: ["]);
  assertEquals(results.slice(0, 3), [
    "B",
    "no (line 4 of lib/util.ts)",
    "ready (line 6 of lib/f.ts)",
  ]);
  assert(results[3]!.endsWith("(line 5 of lib/f.ts)"), results[3]);
});

Deno.test("errors name their line if a CommonJS package and the function are one line of the bundle", async () => {
  await using it = hosted(
    await stored(`import tree from "${manifest.imports["sorted-btree"]}";
export default (r) => {
  if (r.text === "a") throw Error(1);
  if (r.text === "b") throw Error(2);
  return { json: new tree.default([[1, 2]]).size };
};`),
  );
  assertEquals(await resultsOf(it, ["a", "b", "c"]), [
    "1 (line 3 of the function)",
    "2 (line 4 of the function)",
    "1",
  ]);
});

Deno.test("a function that cannot be bundled is refused with the line of the user's file", async () => {
  const cases: [Record<string, string>, RegExp][] = [
    [{}, /absent\.ts.*line 2 of the function/],
    [{ "absent.ts": "\n\nconst a: = 1" }, /line 3 of absent\.ts/],
    [{ "absent.ts": "export const b = 1" }, /"a" \(in the function/],
    [{ "absent.ts": 'export { a } from "zod"' }, /"npm:zod@.*line 1 of absent/],
  ];
  for (const [files, reason] of cases) {
    const { message } = await assertRejects(
      () =>
        stored('\nimport { a } from "./absent.ts"; export default a', files),
      ConveyorError,
      "p.yaml:4: stages[1].function cannot be bundled: ",
    );
    assert(reason.test(message), message);
  }
});

Deno.test("classes and functions keep their names, with and without a package", async () => {
  const own = `import { Refund as Other } from "./other.ts";
class Refund { static kind = Refund.name; }
function total() {}
export default () => ({ text: [Refund.kind, Other.name, total.name].join() });`;
  for (const start of ["", `import "${manifest.imports.yaml}";`]) {
    await using it = hosted(
      await stored(start + own, { "other.ts": "export class Refund {}" }),
    );
    assertEquals(await resultsOf(it, ["a"]), ["Refund,Refund,total"]);
  }
});

Deno.test("a bundle above the size of a pipeline is compressed, and still names lines and types", async () => {
  const bundle = await stored(`import mysql from "npm:mysql2@3.27.0";
export default (r) => {
  if (r.recordType === "conveyor.unreadable") return null;
  if (r.text === "own") throw new Error("no");
  return { text: mysql.format("select ?", [r.text]) };
};`);
  assert(bundle.length < 600_000 && bundle.includes("conveyor.unreadable"));
  assertEquals(await stored(bundle), bundle);
  await using it = hosted(bundle);
  assertEquals(await resultsOf(it, ["O'Neil", "own"]), [
    "select 'O\\'Neil'",
    "no (line 4 of the function)",
  ]);
});
