/**
 * Makes the npm package. `deno task pack [FOLDER]` writes its tarball. With `--prepare` it only
 * writes `dist/` into the checkout: npm runs that when it installs from git.
 */
import { rmSync } from "node:fs";
import { resolve } from "node:path";
import packageJson from "../../package.json" with { type: "json" };
import { compile } from "./javascript.ts";
import {
  checkout,
  copyFiles,
  filesAt,
  sourceFiles,
  writeFile,
} from "./package_files.ts";
import { runStaged } from "./run_staged.ts";

function writeDist(folder: string): void {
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
}

const [first = "."] = Deno.args;
if (first === "--prepare") writeDist(checkout);
else {
  Deno.mkdirSync(first, { recursive: true });
  await runStaged((stage) => {
    writeDist(stage);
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
