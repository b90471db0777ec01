/**
 * Puts the recipes of the manual into a module for `init`, because a package from JSR and a binary
 * cannot read `docs/`. `deno task options` runs this file.
 */
import { resolve } from "node:path";
import { checkout, filesAt, readSource, writeFile } from "./package_files.ts";

export const templatesPath = "lib/cli/commands/init/templates.ts";

export function templatesModule(): string {
  const sections = readSource("docs/tasks/recipes.md").split(/^## /m).slice(1);
  const templates = sections.map((section) => {
    const [, name, steps] = /^conveyor init (\w+)\n([^]*?)\n```/m.exec(
      section,
    )!;
    const folder = `docs/recipes/${name}`;
    const files = filesAt(folder).map((
      path,
    ) => [path.slice(folder.length + 1), readSource(path)]);
    const [title] = section.split("\n");
    return { name, title, steps, files: Object.fromEntries(files) };
  });
  return [
    "// deno-fmt-ignore-file",
    '// Written by "deno task options", from docs/tasks/recipes.md and docs/recipes/. Do not edit.',
    "export type Template = Record<'name' | 'title' | 'steps', string> & { files: Record<string, string> };",
    `export const functionTypes: string = ${
      JSON.stringify(readSource("docs/recipes/conveyor.d.ts"))
    };`,
    `export const templates: readonly Template[] = ${
      JSON.stringify(templates, null, 2)
    };\n`,
  ].join("\n");
}

if (import.meta.main) {
  writeFile(resolve(checkout, templatesPath), templatesModule());
}
