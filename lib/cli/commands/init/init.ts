/** `init`: writes the files of a recipe. */
import { lstatSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import {
  Code,
  ConveyorError,
  notAccepted,
  quote,
} from "../../../base/errors.ts";
import { systemReasonOf } from "../../../base/platform.ts";
import type { Call } from "../../command.ts";
import { pathWord } from "../once/next_steps.ts";
import { tableOf } from "../../output.ts";
import { schemaText } from "../pipeline_file/pipeline_schema.ts";
import { requirePermissions } from "../../../pipelines/files/require_permissions.ts";
import { functionTypes, type Template, templates } from "./templates.ts";

const defaultRecipe = "start";
const schemaName = "conveyor.schema.json";

export function init(
  { words: [name = defaultRecipe, folder = "."], say }: Pick<
    Call,
    "words" | "say"
  >,
): void {
  const template = templates.find((each) => each.name === name);
  if (!template) throw unknownRecipe(name);
  requirePermissions({ read: [folder], write: [folder] });
  const written = writeNew(folder, filesOf(template));
  for (const path of written) say(`created ${path}`);
  const toFolder = folder === "." ? "" : `cd ${pathWord(folder)}\n`;
  const hasExamples = Object.values(template.files).some((text) =>
    text.includes(".example.com")
  );
  say(
    hasExamples
      ? "\nPut your hosts in the place of example.com. Then:"
      : "\nNext:",
  );
  say((toFolder + template.steps).replace(/^/gm, "  "));
}

function filesOf({ files }: Template): Map<string, string> {
  const all = new Map(Object.entries(files));
  // Such a project gets its types from the package.
  const hasPackages = all.has("package.json");
  for (const [path, text] of Object.entries(files)) {
    if (path.endsWith(".ts") && !hasPackages) {
      all.set("conveyor.d.ts", functionTypes);
    }
    if (!/(?<!\.test)\.yaml$/.test(path)) continue;
    const up = "../".repeat(path.split("/").length - 1) || "./";
    all.set(
      path,
      `# yaml-language-server: $schema=${up}${schemaName}\n${text}`,
    );
  }
  return all.set(schemaName, `${schemaText()}\n`);
}

/** Writes nothing if a file exists with another content, but the schema may be that of another version. Returns the paths of the new files. */
function writeNew(folder: string, files: Map<string, string>): string[] {
  const missing = new Map<string, string>(), taken: string[] = [];
  try {
    for (const [name, text] of files) {
      const path = join(folder, name);
      const found = lstatSync(path, { throwIfNoEntry: false });
      if (!found) missing.set(path, text);
      else if (name === schemaName) continue;
      else if (!found.isFile() || readFileSync(path, "utf8") !== text) {
        taken.push(name);
      }
    }
    if (taken.length > 0) {
      throw new Error(
        `it has ${taken.join(", ")} already. Name another folder`,
      );
    }
    for (const [path, text] of missing) {
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, text, { flag: "wx" });
    }
    return [...missing.keys()];
  } catch (cause) {
    const text = `Cannot write a project into ${quote(folder)}: ${
      systemReasonOf(cause)
    }`;
    throw new ConveyorError(Code.InvalidArgument, text, { cause });
  }
}

export function recipesHelp(): string {
  return `Recipes:\n\n${recipeList()}`;
}

function recipeList(): string {
  return tableOf(templates.map(({ name, title }) => ["", name, title]));
}

function unknownRecipe(name: string): ConveyorError {
  return notAccepted(
    name,
    `it must be one of these recipes:\n${recipeList()}For a folder of that name, run: conveyor init ${defaultRecipe} ${
      pathWord(name)
    }`,
  );
}
