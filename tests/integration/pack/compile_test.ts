/**
 * The contents of the binary. Its real base would have to be downloaded, so Deno itself takes that
 * place, and the result cannot be run. The tests that run a program use the stand-in of binary_files.ts.
 */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import manifest from "../../../deno.json" with { type: "json" };
import packageJson from "../../../package.json" with { type: "json" };
import { checkout } from "../../../lib/pack/package_files.ts";
import { copyBinaryFiles } from "../../fixtures/process/binary_files.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { Shell } from "../../fixtures/process/shell.ts";

Deno.test("the binary has the router and the connectors, and nothing of the tests", () =>
  inFolder(async (folder) => {
    const shell = new Shell(checkout, { DENORT_BIN: Deno.execPath() });
    const listed = await shell.output(
      `deno task compile --output ${folder}/conveyor 2>&1`,
    );
    const needed = [
      "sorted-btree",
      "dagre",
      "@grpc",
      "ioredis",
      "croner",
      "pkijs",
      "saxen",
      "yauzl",
    ];
    const needless = [
      "vega-datasets",
      "playwright",
      "stripe",
      "reflection-client",
      "typescript",
      "std_assert",
    ];
    assertEquals(
      [...needed, ...needless].filter((name) => listed.includes(name)),
      needed,
    );
    await shell.output(`grep -q "<title>Conveyor" ${folder}/conveyor`);
    await shell.output(`grep -q "the order has no email" ${folder}/conveyor`);
    await shell.output(`grep -q "package conveyor.sink;" ${folder}/conveyor`);
    for (const name of ["RunningRouter", "RunningSidecar", "DriverHost"]) {
      await shell.output(`grep -q "class ${name} " ${folder}/conveyor`);
    }
  }));

/** The command that starts the stand-in for a plain `deno compile` of this export. */
async function binaryOf(
  name: keyof typeof manifest.exports,
  folder: string,
): Promise<string> {
  const entry = manifest.exports[name];
  return `${await copyBinaryFiles(entry, folder)} ${entry}`;
}

for (const name of ["./conveyor", "./ctl"] as const) {
  Deno.test(`a binary of ${name} copies a file without Deno on the PATH`, () =>
    inFolder(async (folder) => {
      const binary = await binaryOf(name, folder);
      Deno.writeTextFileSync(`${folder}/in.csv`, "name\nAda\n");
      await new Shell(folder).output(
        `PATH=${folder} ${binary} copy in.csv out.jsonl`,
      );
      assertEquals(
        Deno.readTextFileSync(`${folder}/out.jsonl`),
        '{"name":"Ada"}\n',
      );
    }));
}

Deno.test("a binary makes tokens and certificates", () =>
  inFolder(async (folder) => {
    const binary = await binaryOf("./conveyor", folder);
    await new Shell(folder).output(
      `${binary} access init; ${binary} access renew; test -s access/routers/cert.pem`,
    );
  }));

const shouting = `
id: shouting
stages:
  - { id: in, connector: { generate: { template: tick, count: 1 } } }
  - { id: shout, function: "export default (r) => ({ text: r.text.toUpperCase() })" }
  - { id: out, connector: stdout }
edges: [in -> shout -> out]`;

Deno.test("a binary without Deno refuses a function at apply, and runs it after the advised install", () =>
  inFolder(async (folder) => {
    const binary = await binaryOf("./conveyor", folder);
    const shell = new Shell(folder), address = `127.0.0.1:${freePort()}`;
    Deno.writeTextFileSync(`${folder}/p.yaml`, shouting);
    await using _router = await shell.start(
      `env PATH=${folder} ${binary} serve --listen-addr ${address} --http-addr off`,
      address,
    );
    const { stderr } = await shell.run(
      `${binary} apply -f p.yaml --router http://${address}`,
    );
    assertMatch(
      stderr,
      /function cannot work: .*not on the PATH of this binary/,
    );
    const [, advice] = /to install it, run: (.*)/.exec(stderr)!;
    assertStringIncludes(
      advice!,
      `deno@${packageJson.optionalDependencies.deno} `,
    );
    // Only the folder that the advice has added stays on the PATH.
    const rows = await shell.output(`
      { ${advice!.replace(/~|\$HOME/g, folder)}; } >&2
      PATH=\${PATH%%:*} ${binary} once p.yaml`);
    assertEquals(rows, "TICK\n");
  }));
