/** Rules for the README and the manual as a whole. */
import { existsSync } from "node:fs";
import { posix } from "node:path";
import { assert, assertEquals } from "@std/assert";
import manifest from "../deno.json" with { type: "json" };
import { checkout, filesAt, readSource } from "../lib/pack/package_files.ts";
import { blocksOf } from "./fixtures/manual/page_blocks.ts";
import { referencePages } from "./fixtures/manual/reference_pages.ts";

const allPages = filesAt("docs").filter((path) => path.endsWith(".md"))
  .concat("README.md", "CHANGELOG.md");
/** Each folder of `lib/` has one. */
const readmes = Array.from(
  Deno.readDirSync(`${checkout}/lib`),
  ({ name }) => `lib/${name}/README.md`,
);
const generated = ["docs/reference/commands.md", "docs/reference/limits.md"];
const pages = allPages.filter((path) => !generated.includes(path));

Deno.test("each file and heading that the manual names exists", () => {
  const missing = [...allPages, ...readmes].flatMap((page) => {
    const text = readSource(page);
    const paths = text.match(
      /(?<=`)(?:lib|proto|clients|tests|docs)\/[\w./-]*(?=`)/g,
    );
    return [
      ...(paths ?? []).filter((path) => !existsSync(`${checkout}/${path}`)),
      ...linksIn(text).filter((link) => !leadsSomewhere(page, link)),
    ].map((name) => `${page}: ${name}`);
  });
  assertEquals(missing, []);
});

function linksIn(text: string): string[] {
  return text.match(/(?<=\]\()(?!https?:)[^)]+(?=\))/g) ?? [];
}

/** The path in the checkout that a link of this page names, and its anchor. */
function targetOf(page: string, link: string): [path: string, anchor: string] {
  const [path, anchor = ""] = link.split("#");
  return [path ? posix.join(posix.dirname(page), path) : page, anchor];
}

function leadsSomewhere(page: string, link: string): boolean {
  const [path, anchor] = targetOf(page, link);
  if (!existsSync(`${checkout}/${path}`)) return false;
  if (anchor === "") return true;
  const prose = readSource(path).replace(/^ *```.*?^ *```$/gms, "");
  return (prose.match(/(?<=^#+ ).*/gm) ?? []).map(anchorOf).includes(anchor);
}

/** The anchor that GitHub creates for a heading. */
function anchorOf(heading: string): string {
  return heading.toLowerCase().replace(/[^\w\- ]/g, "").replaceAll(" ", "-");
}

Deno.test("the manual has the commands and the limits of the code", async () => {
  for (const [page, text] of await referencePages()) {
    assertEquals(Deno.readTextFileSync(page), text, "run: deno task options");
  }
});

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
    for (
      const [, version] of text.matchAll(/conveyor-(?:grpc|client)-(\S+)\.tgz/g)
    ) {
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

Deno.test("the index of the manual names each page", () => {
  const index = "docs/README.md";
  const named = linksIn(readSource(index)).map((link) =>
    targetOf(index, link)[0]
  );
  assertEquals(
    allPages.filter((page) =>
      !named.includes(page) && !/README|\/connectors\//.test(page)
    ),
    [],
  );
});

Deno.test("the README's first commands use nothing that PowerShell lacks", () => {
  const commands = blocksOf("README.md", "sh")[0]!;
  assertEquals(commands.match(/.*(?:[<&$%\\]|^\w+=|^export ).*/gm), null);
});

Deno.test("the page of limits has at most 2,500 words", () => {
  assert(wordsIn("docs/reference/limits.md") <= 2_500);
});

Deno.test("the manual calls the command conveyor, except in the changelog", () => {
  assertEquals(
    pages.filter((page) => /(?<![\w/])ctl\b/.test(readSource(page))),
    ["CHANGELOG.md"],
  );
});

Deno.test("the changelog begins with this version, and each other entry has its commit", () => {
  const [newest, ...others] = readSource("CHANGELOG.md").match(
    /(?<=^## ).+/gm,
  )!;
  assertEquals(newest.split(" ")[0], manifest.version);
  assertEquals(
    others.filter((heading) => !/^[\d.]+ \([\da-f]{7,}\)$/.test(heading)),
    [],
  );
});

Deno.test("the changelog's newest entry has only the sections Breaks, New and Fixed, in this order", () => {
  const entry = readSource("CHANGELOG.md").split(/^## /m)[1]!;
  const sections: string[] = entry.match(/(?<=^### ).+/gm) ?? [];
  assertEquals(
    sections,
    ["Breaks", "New", "Fixed"].filter((name) => sections.includes(name)),
  );
});

Deno.test("no page numbers the releases, or speaks of earlier ones", () => {
  const diary =
    /\brelease\s+\d+\b(?!\.\d)|\bearlier\s+releases?\b|\bolder\s+routers?\b/i;
  assertEquals(allPages.filter((page) => diary.test(readSource(page))), []);
});

Deno.test("the page of recipes shows the pipeline of each recipe", () => {
  const page = readSource("docs/tasks/recipes.md");
  assertEquals(
    filesAt("docs/recipes").filter((path) =>
      /(?<!\.test)\.yaml$/.test(path) && !page.includes(readSource(path))
    ),
    [],
  );
});

Deno.test("each recipe of the manual has a check", () => {
  // The checks import the modules of servers, so the quick suite reads them as text.
  const folder = "tests/integration/recipes";
  const files = readSource(`${folder}/recipes_test.ts`)
    .match(/(?<=from "\.\/)checks\/\w+\.ts/g)!;
  const checked = files.flatMap((file) =>
    readSource(`${folder}/${file}`)
      .match(/^export const checks\b.*?^};/ms)![0]
      .match(/(?<=^ {2}")[^"]+(?=":)/gm)!
  );
  const headings = readSource("docs/tasks/recipes.md").match(/(?<=^## ).+/gm)!;
  assertEquals(checked.sort(), headings.sort());
});

Deno.test("the page of each language shows the method of its tested lookup", () => {
  const flat = (path: string) => readSource(path).replace(/^\s+/gm, "");
  for (
    const [language, file] of Object.entries({
      python: "lookup.py",
      go: "lookup/main.go",
      java: "src/main/java/Lookup.java",
      rust: "src/bin/lookup.rs",
    })
  ) {
    const [, shown] = /method of the lookup.*?```\w+\n(.*?)```/s
      .exec(flat(`docs/tasks/${language}.md`))!;
    assert(flat(`docs/languages/${language}/${file}`).includes(shown!), file);
  }
});
