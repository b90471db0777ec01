import { assertEquals, assertStringIncludes } from "@std/assert";
import { dirname, join, sep } from "node:path";
import { readText } from "../../../../../lib/pipelines/files/files.ts";
import { pipelinesIn } from "../../../../../lib/cli/commands/pipeline_file/pipeline_folders.ts";
import { Code } from "../../../../../lib/base/errors.ts";
import { rejection } from "../../../../fixtures/assertions/rejection.ts";
import { inFolder } from "../../../../fixtures/process/in_folder.ts";
import { linksMissing } from "../../../../fixtures/process/system_lacks.ts";
import { testOrSkip } from "../../../../fixtures/process/test_or_skip.ts";

const file = (id: string) =>
  `{ id: ${id}, stages: [{ id: a, source: a }, { id: b, sink: b }], edges: [a -> b] }`;

function write(folder: string, files: Record<string, string>): void {
  for (const [name, text] of Object.entries(files)) {
    Deno.mkdirSync(dirname(`${folder}/${name}`), { recursive: true });
    Deno.writeTextFileSync(`${folder}/${name}`, text);
  }
}

testOrSkip(
  linksMissing,
  "pipelinesIn() reads each YAML file below a folder once, also in a ConfigMap",
  () =>
    inFolder(async (folder) => {
      write(folder, {
        "..data/a.yaml": file("a"),
        "team/b.yml": file("b"),
        "team/b.test.yaml": "cases: []",
        "node_modules/x/c.yaml": "x: 1",
        "conveyor.yaml": "log: {}",
        "package.json": "{}",
      });
      Deno.symlinkSync(join("..data", "a.yaml"), `${folder}/a.yaml`, {
        type: "file",
      });
      Deno.symlinkSync(folder, `${folder}/team/up`);
      const found = await pipelinesIn([folder], readText);
      assertEquals(found.map(({ config }) => config.id), ["a", "b"]);
    }),
);

Deno.test("pipelinesIn() refuses a folder without files, and lists the faults of all files", () =>
  inFolder(async (folder) => {
    const refusal = async () =>
      (await rejection(pipelinesIn([folder], readText), Code.InvalidArgument))
        .message.replaceAll(folder + sep, "");
    assertStringIncludes(await refusal(), "must contain a .yaml or .yml file");
    write(folder, { "a.yaml": file("a"), "b.yaml": file("a"), "c.yaml": "" });
    const message = await refusal();
    assertStringIncludes(message, '"a.yaml and b.yaml"');
    assertStringIncludes(message, '"c.yaml": must contain a pipeline');
  }));
