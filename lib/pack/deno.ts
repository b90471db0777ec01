/**
 * Runs `deno install -g`, `deno compile`, `deno cache` or `deno publish` with the arguments that this
 * package needs. The first argument names the tool, and the others go to it.
 */
import { cpSync, existsSync } from "node:fs";
import { homedir } from "node:os";
import { basename, posix, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import manifest from "../../deno.json" with { type: "json" };
import { warnAboutRelease } from "../core/net/runtime/deno_release.ts";
import {
  checkout,
  copyFiles,
  documents,
  program,
  sourceFiles,
  writeFile,
} from "./package_files.ts";
import { v8Flags } from "../cli/process/v8_flags.ts";
import { runStaged } from "./run_staged.ts";

warnAboutRelease();

const [tool, ...flags] = Deno.args;

function argumentsFor(stage: string): readonly string[] {
  switch (tool) {
    case "install":
      return [
        "--global",
        "--force",
        "--allow-all",
        "--no-check",
        // `deno install` moves the file, and would lose relative links.
        configIn(stage, (link) => pathToFileURL(resolve(checkout, link)).href),
        ...flags,
        program,
      ];
    case "compile":
      return [
        "--allow-all",
        "--no-check",
        "--exclude-unused-npm",
        `--v8-flags=${v8Flags()}`,
        ...flags,
        manifest.exports["./conveyor"],
      ];
    case "cache":
      return [...flags, ...Object.values(manifest.exports)];
    case "publish":
      return [stagedUpload(stage), ...flags];
    default:
      throw new Error(
        `Cannot run "${tool}": use install, compile, cache or publish`,
      );
  }
}

/**
 * Copies the files for JSR, and returns the flag of their deno.json. The stand-ins are beside them, because
 * `deno publish` uploads linked packages that are inside the folder. JSR serves deno.json, so its links are relative.
 */
function stagedUpload(stage: string): string {
  const folder = resolve(stage, "package");
  copyFiles(
    [...documents(), "deno.lock", ...sourceFiles()],
    folder,
  );
  for (const link of manifest.links) {
    cpSync(resolve(checkout, link), resolve(stage, link), { recursive: true });
  }
  return configIn(folder, (link) => posix.join("..", link));
}

/** Writes deno.json with other links to the stand-ins, and returns its flag. */
function configIn(folder: string, linkOf: (link: string) => string): string {
  const links = manifest.links.map(linkOf);
  const path = resolve(folder, "deno.json");
  writeFile(path, JSON.stringify({ ...manifest, links }, null, 2));
  return `--config=${path}`;
}

/**
 * `deno install` cannot set variables. Without the first, Deno would ask its makers for a newer version. The flags of V8
 * are a variable too, so that the user's own value wins.
 */
function setVariables(): void {
  const { values } = parseArgs({
    args: flags,
    options: { root: { type: "string" }, name: { type: "string", short: "n" } },
    strict: false,
  });
  const { root, name = basename(program, ".ts") } = values;
  const folder = `${
    root ?? (Deno.env.get("DENO_INSTALL_ROOT") || resolve(homedir(), ".deno"))
  }`;
  const script = resolve(
    folder,
    basename(folder) === "bin" ? "" : "bin",
    `${name}`,
  );
  if (!existsSync(script)) return;
  const text = Deno.readTextFileSync(script);
  const lines = `export DENO_NO_UPDATE_CHECK=1
export DENO_V8_FLAGS="\${DENO_V8_FLAGS-${v8Flags()}}"
`;
  writeFile(script, text.replace(/^#!.*\n/, (first) => first + lines));
}

/**
 * 2.9.9 is the last Deno that checks and uploads a package by itself. Later ones download a program from GitHub for
 * that, which a machine with only a package registry cannot do.
 */
function publishingDeno(): readonly string[] {
  // Releases empty each other's caches.
  Deno.env.set("DENO_DIR", resolve(homedir(), ".cache/conveyor-publish"));
  return [Deno.execPath(), "run", "-A", "-q", "--no-config", "npm:deno@2.9.9"];
}

const deno = tool === "publish" ? publishingDeno() : [Deno.execPath()];
await runStaged((stage) => [...deno, tool!, ...argumentsFor(stage)]);
if (tool === "install" && Deno.exitCode === 0) setVariables();
