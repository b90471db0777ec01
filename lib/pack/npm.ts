/**
 * Makes the npm package. `deno task pack [FOLDER]` writes its tarball. With `--prepare` it only
 * writes `dist/` into the checkout: npm runs that when it installs from git.
 */
import { rmSync } from "node:fs";
import { resolve } from "node:path";
import packageJson from "../../package.json" with { type: "json" };
import { writeCommand } from "./command_bundle.ts";
import { compile } from "./javascript.ts";
import {
  checkout,
  copyFiles,
  filesAt,
  sourceFiles,
  writeFile,
} from "./package_files.ts";
import { runStaged } from "./run_staged.ts";

async function writeDist(folder: string): Promise<void> {
  const dist = resolve(folder, "dist");
  rmSync(dist, { recursive: true, force: true });
  const { modules = [], others = [] } = Object.groupBy(
    sourceFiles(),
    (path) => path.endsWith(".ts") ? "modules" : "others",
  );
  for (const [path, text] of compile(modules)) {
    writeFile(resolve(dist, path), text);
  }
  copyFiles(others, dist);
  await writeCommand(dist);
}

const [first = "."] = Deno.args;
if (first === "--prepare") await writeDist(checkout);
else {
  Deno.mkdirSync(first, { recursive: true });
  await runStaged(async (stage) => {
    await writeDist(stage);
    copyFiles(["README.md", "LICENSE", ...filesAt("docs")], stage);
    const built = {
      ...packageJson,
      scripts: undefined,
      devDependencies: undefined,
    };
    writeFile(resolve(stage, "package.json"), JSON.stringify(built, null, 2));
    return [
      "npm",
      "pack",
      stage,
      "--loglevel=warn",
      "--pack-destination",
      first,
    ];
  });
}
