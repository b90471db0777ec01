/** Rules for the README and the manual as a whole. */
import { assert, assertEquals } from "@std/assert";
import manifest from "../deno.json" with { type: "json" };
import { checkout, filesAt, readSource } from "../lib/pack/package_files.ts";

const generated = ["docs/commands.md", "docs/limits.md"];
const pages = ["docs", "docs/connectors"]
  .flatMap((folder) =>
    Array.from(
      Deno.readDirSync(`${checkout}/${folder}`),
      ({ name }) => `${folder}/${name}`,
    )
  )
  .filter((path) => path.endsWith(".md") && !generated.includes(path))
  .concat("README.md");

Deno.test("the manual names the libraries of deno.json, its tarball, and the Deno of the gate", () => {
  const imports: Record<string, string> = {
    ...manifest.imports,
    deno: `npm:${/deno@[\d.]+/.exec(readSource(".ci/run"))}`,
  };
  const named = new Set<string>();
  for (const page of pages) {
    const text = readSource(page);
    // A function's own import, with `npm:`, can have any version.
    for (
      const [found, name] of text.matchAll(
        /(?<=[\s`]|npm\/)((?:@[\w-]+\/)?[\w-]+)@\d+(?:\.\d+)*/g,
      )
    ) {
      assertEquals(`npm:${found}`, imports[name!], page);
      named.add(name!);
    }
    for (const [, version] of text.matchAll(/conveyor-grpc-(\S+)\.tgz/g)) {
      assertEquals(version, manifest.version, page);
    }
  }
  assert(named.isSupersetOf(new Set(["deno", "vega-datasets"])));
});

Deno.test("the workflows install the Deno of the gate", () => {
  const texts = [".ci/run", ...filesAt(".github")].map(readSource).join();
  assertEquals(new Set(texts.match(/deno@[\d.]+/g)).size, 1);
});

function wordsIn(...paths: string[]): number {
  return paths.map(readSource).join("\n").match(/\S+/g)!.length;
}

Deno.test("the page of limits has at most 2,500 words", () => {
  assert(wordsIn("docs/limits.md") <= 2_500);
});

Deno.test("the manual calls the command conveyor, except in the upgrade notes", () => {
  assertEquals(
    pages.filter((page) => /(?<![\w/])ctl\b/.test(readSource(page))),
    ["docs/upgrade.md"],
  );
});

Deno.test("the page of recipes shows the pipeline of each recipe", () => {
  const page = readSource("docs/recipes.md");
  assertEquals(
    filesAt("docs/recipes").filter((path) =>
      /(?<!\.test)\.yaml$/.test(path) && !page.includes(readSource(path))
    ),
    [],
  );
});
