import { assert, assertEquals } from "@std/assert";
import { builtins } from "../../lib/connector/builtin/connectors.ts";
import { neededServers } from "./needed_servers.ts";
import { partsOf } from "./parts.ts";
import {
  extraFiles,
  slowFiles,
  suiteOf,
  testsIn,
  testsOfConnector,
} from "./suites.ts";

const all = testsIn("tests");
const withServers = all.filter((file) => neededServers(file).length > 0);

Deno.test("a file with a server has no test that could run without one", () => {
  // The tests in these folders share their trials or their installed package with tests that need a server.
  const mixed = /\/(mirror|recipes|releases|sql)\//;
  assertEquals(
    withServers.filter((file) =>
      !mixed.test(file) && /\bDeno\.test\b/.test(Deno.readTextFileSync(file))
    ),
    [],
    "define a test with testOrSkip if it needs a server, or move it to a file that imports none",
  );
});

Deno.test("each script of .ci/servers is needed by a test, and each needed script exists", () => {
  const scripts = Array.from(
    Deno.readDirSync(".ci/servers"),
    ({ name }) => `.ci/servers/${name}`,
  );
  assertEquals(neededServers(...withServers), scripts.sort());
});

Deno.test("each slow file exists, and needs no server", () => {
  assertEquals(
    all.filter((file) => suiteOf(file) === "long"),
    slowFiles.toSorted(),
  );
});

Deno.test("each extra file exists", () => {
  assertEquals(
    all.filter((file) => suiteOf(file) === "extra"),
    extraFiles.toSorted(),
  );
});

Deno.test("each test file is in exactly one part", () => {
  assertEquals(partsOf(all).flatMap(({ files }) => files).sort(), all);
});

Deno.test("the tests of each connector include its acceptance run", () => {
  for (const { name } of builtins) {
    assert(
      testsOfConnector(name).includes(
        `tests/contract/connectors/${name}_test.ts`,
      ),
      name,
    );
  }
});

Deno.test("a connector needs only its own servers", () => {
  const serversOf = (name: string) => neededServers(...testsOfConnector(name));
  assertEquals(serversOf("redis"), [".ci/servers/redis"]);
  assertEquals(serversOf("file"), []);
});
