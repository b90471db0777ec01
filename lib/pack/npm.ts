/**
 * Makes the npm packages. `deno task pack [FOLDER]` writes both tarballs, and prints the name of that of
 * `@conveyor/grpc`. With `--client`, it writes and names only that of `@conveyor/client`. With `--prepare` it
 * only writes `dist/` into the checkout: npm runs that when it installs from git.
 */
import { rmSync } from "node:fs";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import packageJson from "../../package.json" with { type: "json" };
import { print } from "../base/platform.ts";
import { warnAboutRelease } from "../core/net/runtime/deno_release.ts";
import { writeClient } from "./client/package.ts";
import { writeCommand } from "./command_bundle.ts";
import { compile } from "./javascript.ts";
import { bundleLibrary } from "./library_bundle.ts";
import {
  checkout,
  copyFiles,
  documents,
  sourceFiles,
  writeFile,
} from "./package_files.ts";
import { runStaged } from "./run_staged.ts";
import { firstCopyModule, shareModules } from "./shared_modules.ts";

warnAboutRelease();

async function writeDist(folder: string): Promise<void> {
  const dist = resolve(folder, "dist");
  rmSync(dist, { recursive: true, force: true });
  const { modules = [], others = [] } = Object.groupBy(
    sourceFiles(),
    (path) => path.endsWith(".ts") ? "modules" : "others",
  );
  progress(`Compiling ${modules.length} modules`);
  const files = await compile([...modules, firstCopyModule]);
  shareModules(files);
  await bundleLibrary(files);
  for (const [path, text] of files) {
    writeFile(resolve(dist, path), text);
  }
  copyFiles(others, dist);
  progress("Bundling the command");
  await writeCommand(dist);
}

async function writeWhole(stage: string): Promise<void> {
  await writeDist(stage);
  copyFiles(documents(), stage);
  const built = {
    ...packageJson,
    scripts: undefined,
    devDependencies: undefined,
  };
  writeFile(resolve(stage, "package.json"), JSON.stringify(built, null, 2));
}

/** Returns the name of the tarball. */
async function pack(
  name: string,
  write: (stage: string) => Promise<void>,
  folder: string,
): Promise<string> {
  progress(`Building @conveyor/${name}`);
  await runStaged(async (stage) => {
    await write(stage);
    return [
      "npm",
      "pack",
      stage,
      "--loglevel=warn",
      "--pack-destination",
      folder,
    ];
  }, "null");
  if (Deno.exitCode !== 0) Deno.exit();
  const tarball = `conveyor-${name}-${packageJson.version}.tgz`;
  progress(`Wrote ${join(folder, tarball)}`);
  return tarball;
}

function progress(line: string): void {
  print("stderr", `${line}\n`);
}

const { values, positionals: [folder = "."] } = parseArgs({
  args: Deno.args,
  options: { client: { type: "boolean" }, prepare: { type: "boolean" } },
  allowPositionals: true,
});
if (values.prepare) await writeDist(checkout);
else {
  Deno.mkdirSync(folder, { recursive: true });
  const small = await pack("client", writeClient, folder);
  const last = values.client ? small : await pack("grpc", writeWhole, folder);
  print("stdout", `${last}\n`);
}
