/** Installs the programs that the shapes need. They stay beside the servers of the tests, for the next run. */
import { createHash } from "node:crypto";
import { existsSync, globSync } from "node:fs";
import { print } from "../../../lib/base/platform.ts";
import {
  checkout,
  readSource,
  sourceFiles,
} from "../../../lib/pack/package_files.ts";
import { serversFolder } from "../../fixtures/servers/server_program.ts";
import { Shell } from "../../fixtures/process/shell.ts";
import type { CollectorBuilds } from "./collector.ts";

const home = `${serversFolder}/shapes`;
const shell = new Shell(checkout, { TARGET: home, GOTOOLCHAIN: "auto" });

/** Builds the Go program that plays the source and the services. Returns its path. */
export async function installPeer(): Promise<string> {
  await shell.output(
    'go build -C tests/bench/shapes/peer -buildvcs=false -o "$TARGET/peer"',
  );
  return `${home}/peer`;
}

export async function installCollector(): Promise<CollectorBuilds> {
  print("stderr", "Installing the Collector. Its first build takes minutes.\n");
  await shell.output(".ci/servers/otelcol; .ci/servers/otelcol --filter");
  return {
    basic: `${serversFolder}/otelcol/otelcol`,
    withFilter: `${serversFolder}/otelcol_filter/otelcol`,
  };
}

/** Packs and installs this checkout, unless its sources are unchanged. Returns the words that start `conveyor`. */
export async function installCommand(): Promise<readonly string[]> {
  const mark = `installed-${sourceDigest()}`;
  if (!existsSync(`${home}/command/${mark}`)) {
    print("stderr", "Packing and installing the command.\n");
    // The dependencies stay, because they take as long as all the rest.
    await shell.output(`
      rm -rf "$TARGET"/command/{installed-*,*.tgz,node_modules/@conveyor}
      tarball=$(deno task --quiet pack "$TARGET/command")
      cd "$TARGET/command"
      echo {} >package.json
      npm install --prefer-offline --no-audit "./$tarball"
      touch ${mark}`);
  }
  // Node.js gives its process to the router, so no launcher stays.
  return ["node", `${home}/command/node_modules/.bin/conveyor`];
}

function sourceDigest(): string {
  const digest = createHash("sha1");
  const others = ["package.json", "deno.json", "deno.lock", ...packerFiles()];
  for (const path of [...sourceFiles(), ...others]) {
    digest.update(path).update(readSource(path));
  }
  return digest.digest("hex");
}

function packerFiles(): string[] {
  return globSync("lib/pack/**/*.ts", { cwd: checkout }).sort();
}
