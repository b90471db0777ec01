/** Goal: services in Python need only the generated stubs. Method: the manual's services and commands. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { python } from "../../connectors/servers/grpc_python.ts";
import { root } from "../../fixtures/manual/manual_blocks.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { LanguageProject } from "../../fixtures/services/language_project.ts";

const test = testOrSkip.bind(null, python.missing);

test("the stubs share a process with libraries that have their own common.proto, health or status", async () => {
  using project = new LanguageProject(python);
  await project.generateStubs("'my protos'");
  const imported = await project.shell.output(`python -c '
import importlib, pkgutil, conveyor, pymilvus
import grpc_health.v1.health, grpc_reflection.v1alpha.reflection, grpc_status.rpc_status
for module in pkgutil.iter_modules(conveyor.__path__):
    importlib.import_module("conveyor." + module.name)
print(conveyor.common_pb2.DESCRIPTOR.name, pymilvus.grpc_gen.common_pb2.DESCRIPTOR.name)'`);
  assertEquals(imported, "conveyor/common.proto common.proto\n");

  // The flat file shows that pymilvus still takes its name.
  const { stderr } = await project.shell.run(
    `python -m grpc_tools.protoc -I ${root}proto common.proto --python_out=.
    python -c 'from pymilvus.grpc_gen import common_pb2; import common_pb2'`,
  );
  assertStringIncludes(stderr, "duplicate file name");
});
