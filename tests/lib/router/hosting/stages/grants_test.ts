import { assertEquals, assertThrows } from "@std/assert";
import { ConveyorError, messageOf } from "../../../../../lib/base/errors.ts";
import { Grants } from "../../../../../lib/router/hosting/stages/grants.ts";
import { resolveRouterOptions } from "../../../../../lib/router/router_options.ts";
import { inFolder } from "../../../../fixtures/process/in_folder.ts";
import { linksMissing } from "../../../../fixtures/process/system_lacks.ts";
import { testOrSkip } from "../../../../fixtures/process/test_or_skip.ts";

/** The flag that a refusal names, or "" if there is no refusal. */
function flagFor(use: () => void): string {
  try {
    use();
    return "";
  } catch (error) {
    return /--\S+$/.exec(messageOf(error))![0];
  }
}

Deno.test("Grants has everything on a router that listens on loopback alone, and nothing otherwise", () => {
  const settings = { access: { tokensDisabled: true, tlsDisabled: true } };
  const peers = { 1: "127.0.0.1:50052", 2: "127.0.0.1:50053" };
  assertEquals(
    [
      {},
      { grpcAddr: "unix:/a" },
      { settings },
      { grpcAddr: "[::1]:0", raftAddr: "0.0.0.0:50052", peers, settings },
    ]
      .map((options) =>
        flagFor(() => resolveRouterOptions(options).grants.requireVariable("A"))
      ),
    ["", "", "--connector-env=A", "--connector-env=A"],
  );
});

Deno.test("Grants matches a host with any port, or with the named one", () => {
  const grants = new Grants(true, { hosts: ["LocalHost", "127.0.0.1:9092"] });
  assertEquals(
    ["localhost:1", "127.0.0.1:9092", "127.0.0.1:90", "127.0.0.2:9092"].map((
      host,
    ) => flagFor(() => grants.requireHost(host))),
    [
      "",
      "",
      "--connector-hosts=127.0.0.1:90",
      "--connector-hosts=127.0.0.2:9092",
    ],
  );
  assertThrows(
    () => new Grants(true, { hosts: ["http://a"] }),
    ConveyorError,
    "settings.connectors.hosts",
  );
});

/** The paths below `folder` that a grant of its subfolder "in" allows. */
function allowedOf(folder: string, paths: readonly string[]): string[] {
  const grants = new Grants(false, { dirs: [`${folder}/in`] });
  return paths.filter((path) =>
    flagFor(() => grants.requirePath(`${folder}/${path}`)) === ""
  );
}

Deno.test("Grants refuses a path that leaves its folder", () =>
  inFolder(async (folder) => {
    await Deno.mkdir(`${folder}/in`);
    const inside = ["in", "in/new/a", "in/..a"];
    const outside = ["in2/a", "in/../a", "in/new/../../a"];
    assertEquals(allowedOf(folder, [...inside, ...outside]), inside);
  }));

testOrSkip(
  linksMissing,
  "Grants refuses a path that leaves its folder through a link",
  () =>
    inFolder(async (folder) => {
      await Deno.mkdir(`${folder}/in`);
      await Deno.symlink(folder, `${folder}/in/up`);
      const paths = ["in/a", "in/up/a", "in/new/../up/a", "in/up/../a"];
      assertEquals(allowedOf(folder, paths), ["in/a"]);
    }),
);
