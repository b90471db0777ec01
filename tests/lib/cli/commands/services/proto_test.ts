import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { protoFiles } from "../../../../../proto/proto_files.ts";
import { inFolder } from "../../../../fixtures/process/in_folder.ts";
import { runInProcess } from "../../../../fixtures/process/in_process.ts";

const proto = (...args: string[]) =>
  runInProcess("conveyor", ["proto", ...args], {});

Deno.test("proto writes each line of the contract, and none of gRPC's own files", () =>
  inFolder(async (folder) => {
    assertEquals((await proto(folder)).code, 0);
    const written = Deno.readDirSync(`${folder}/conveyor`).map((it) => it.name);
    const own = protoFiles.filter(({ name }) =>
      !/^(health|reflection|status)/.test(name)
    );
    assertEquals([...written].sort(), own.map(({ name }) => name));
    for (const { name, text } of own) {
      const copy = Deno.readTextFileSync(`${folder}/conveyor/${name}`);
      assert(!/^import "(?!conveyor\/|google\/)/m.test(copy), name);
      assertEquals(
        copy.replace(/^.*\n\n|\n(option .*\n)+/g, "")
          .replaceAll('import "conveyor/', 'import "'),
        text,
      );
    }
  }));

Deno.test("proto takes the Go module from its flag, or from the nearest go.mod", () =>
  inFolder(async (folder) => {
    const goPackage = async (...flags: string[]) => {
      assertEquals((await proto(`${folder}/api`, ...flags)).code, 0);
      const text = Deno.readTextFileSync(`${folder}/api/conveyor/sink.proto`);
      return /go_package = "(.*)"/.exec(text)![1];
    };
    Deno.writeTextFileSync(`${folder}/go.mod`, "// Mine\nmodule a.org/b/v2\n");
    assertEquals(await goPackage(), "a.org/b/v2/conveyor/sinkpb");
    assertEquals(await goPackage("--go-module", "c/d"), "c/d/conveyor/sinkpb");
    const { code, stderr } = await proto(folder, "--go-module", 'a"b');
    assertEquals(code, 64);
    assertStringIncludes(stderr, "must be a module path");
  }));

Deno.test("proto writes nothing if a file of the user is in its way", () =>
  inFolder(async (folder) => {
    Deno.mkdirSync(`${folder}/conveyor`);
    Deno.writeTextFileSync(`${folder}/conveyor/sink.proto`, "mine");
    const { code, stderr } = await proto(folder);
    assertEquals(code, 64);
    assertStringIncludes(stderr, "it has another sink.proto");
    assertEquals([...Deno.readDirSync(`${folder}/conveyor`)].length, 1);
    assertEquals((await proto(`${folder}/conveyor/sink.proto`)).code, 64);
  }));
