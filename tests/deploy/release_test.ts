/** The uploads of a release. Scripts stand in for npm and Docker, so nothing leaves the machine. */
import { hash } from "node:crypto";
import { assertEquals, assertMatch } from "@std/assert";
import { parse } from "yaml";
import manifest from "../../deno.json" with { type: "json" };
import {
  copyFiles,
  readSource,
  writeFile,
} from "../../lib/pack/package_files.ts";
import { inFolder } from "../fixtures/process/in_folder.ts";
import { Shell } from "../fixtures/process/shell.ts";

const { version } = manifest;

/** Runs an upload with `script` in place of `tool`. Returns the exit code, and then all output. */
async function upload(
  folder: string,
  part: string,
  tool: string,
  script: string,
): Promise<string> {
  copyFiles([".ci/release", "deno.json"], folder);
  writeFile(`${folder}/bin/${tool}`, `#!/bin/sh\n${script}`);
  const { code, stdout, stderr } = await new Shell(folder, {
    REGISTRY: "127.0.0.1/Ada",
    REGISTRY_USER: "ada",
    REGISTRY_TOKEN: "none",
  }).run(`chmod +x bin/${tool}; .ci/release upload ${part}`);
  return `${code} ${stdout}${stderr}`;
}

Deno.test("release: the upload to npm passes only if npm then has both tarballs", () =>
  inFolder(async (folder) => {
    const [client, grpc] = ["client", "grpc"].map((name) =>
      `conveyor-${name}-${version}.tgz`
    );
    for (const name of [client, grpc]) {
      writeFile(`${folder}/release/${name}`, "ours");
    }
    const withNpm = (view: string, publish: string) =>
      upload(
        folder,
        "npm",
        "npm",
        `case $1 in view) ${view};; publish) ${publish};; esac`,
      );
    const having = (text: string) => `echo ${hash("sha1", text)}`;
    assertEquals(
      await withNpm("false", "basename $2"),
      `0 ${client}\n${grpc}\n`,
    );
    const havingClient = `[ $2 = @conveyor/client@${version} ] && ${
      having("ours")
    }`;
    assertEquals(await withNpm(havingClient, "basename $2"), `0 ${grpc}\n`);
    assertMatch(await withNpm("false", "false"), /^1 .*The first release/);
    assertEquals(await withNpm(having("ours"), "false"), "0 ");
    assertMatch(await withNpm(having("other"), "true"), /^1 .*other contents/);
  }));

Deno.test("release: the image gets its version only with both architectures", () =>
  inFolder(async (folder) => {
    const docker = 'case $1 in load) test -e "$3";; buildx) echo "$@";; esac';
    const image = `127.0.0.1/ada/conveyor:${version}`;
    writeFile(`${folder}/release/image-amd64.tar`, "");
    assertEquals(await upload(folder, "image", "docker", docker), "1 ");
    writeFile(`${folder}/release/image-arm64.tar`, "");
    assertEquals(
      await upload(folder, "image", "docker", docker),
      `0 buildx imagetools create --tag ${image} ${image}-amd64 ${image}-arm64\n`,
    );
  }));

Deno.test("release: each upload waits for npm, and GitHub's release waits for all", () => {
  const { jobs } = parse(readSource(".github/workflows/release.yaml"));
  const upTo = (
    name: string,
  ): string[] => [name, ...[jobs[name].needs ?? []].flat().flatMap(upTo)];
  const names = Object.keys(jobs);
  assertEquals(
    names.filter((name) => !upTo(name).includes("npm")),
    jobs.npm.needs,
  );
  assertEquals(new Set(upTo("binaries")), new Set(names));
  assertEquals(jobs.npm.permissions["id-token"], "write");
});
