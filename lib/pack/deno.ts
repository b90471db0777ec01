/**
 * Runs `deno install -g`, `deno compile`, `deno cache` or `deno publish` with the arguments that this
 * package needs. The first argument names the tool, and the others go to it.
 */
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import manifest from "../../deno.json" with { type: "json" };
import { lateList } from "./late_modules.ts";
import {
  checkout,
  copyFiles,
  filesAt,
  program,
  sourceFiles,
  writeFile,
} from "./package_files.ts";
import { runStaged } from "./run_staged.ts";

const [tool, ...flags] = Deno.args;

function argumentsFor(stage: string): readonly string[] {
  switch (tool) {
    case "install":
      return [
        "--global",
        "--force",
        "--allow-all",
        "--no-check",
        configIn(stage),
        ...flags,
        program,
      ];
    case "compile":
      return [
        "--allow-all",
        "--no-check",
        "--exclude-unused-npm",
        // The command has these outside of its module graph, so that it starts sooner.
        `--include=${lateList}`,
        "--include=clients/ctl/parts.ts",
        ...flags,
        program,
      ];
    case "cache":
      return [...flags, ...Object.values(manifest.exports)];
    case "publish":
      copyFiles([
        "README.md",
        "LICENSE",
        "deno.lock",
        ...filesAt("docs"),
        ...sourceFiles(),
      ], stage);
      return [configIn(stage), ...flags];
    default:
      throw new Error(
        `Cannot run "${tool}": use install, compile, cache or publish`,
      );
  }
}

/**
 * Writes deno.json with absolute links to the stand-ins, and returns its flag. `deno install` moves
 * the file and would lose relative links. `deno publish` uploads linked packages that are inside the
 * folder.
 */
function configIn(stage: string): string {
  const links = manifest.links.map((link) =>
    pathToFileURL(resolve(checkout, link)).href
  );
  const path = resolve(stage, "deno.json");
  writeFile(path, JSON.stringify({ ...manifest, links }, null, 2));
  return `--config=${path}`;
}

await runStaged((stage) => [Deno.execPath(), tool!, ...argumentsFor(stage)]);
