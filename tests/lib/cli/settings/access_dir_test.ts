import { join } from "node:path";
import { assertEquals } from "@std/assert";
import { withFolder } from "../../../../lib/cli/settings/access_dir.ts";
import { Configuration } from "../../../../lib/cli/settings/configuration.ts";
import { privatePathsOf } from "../../../../lib/cli/settings/connector_settings.ts";
import { parseCommandLine } from "../../../../lib/cli/settings/resolve_config.ts";
import { serverSettings } from "../../../../lib/cli/settings/server_settings.ts";
import { inFolder } from "../../../fixtures/process/in_folder.ts";

function configOf(folder: string, flags: string): Configuration {
  const line = parseCommandLine(serverSettings, flags.match(/\S+/g) ?? []);
  return withFolder(
    new Configuration(serverSettings, [line.flags]),
    "routers",
    [folder],
  );
}

/** The names of the files that a router with these flags reads. */
function filesOf(folder: string, flags = ""): string {
  const config = configOf(folder, flags);
  return config.fileKeys.map((key) => config.text(key)!.split(/[/\\]/).at(-1))
    .join(" ");
}

Deno.test("an access folder gives only the tokens and the certificates that are neither set nor waived", () =>
  inFolder(async (folder) => {
    await Deno.writeTextFile(`${folder}/ca.pem`, "");
    assertEquals(filesOf(folder), "", "a folder with another use");
    await Deno.writeTextFile(`${folder}/token`, "");
    for (
      const [flags, files] of Object.entries({
        "": "cert.pem key.pem ca.pem tokens token",
        "--tls disabled": "tokens token",
        "--tokens disabled --tls disabled": "",
        "--tokens-file mine": "cert.pem key.pem ca.pem mine",
        "--tls-cert a --tls-key b": "a b tokens token",
      })
    ) assertEquals(filesOf(folder, flags), files, flags);
  }));

Deno.test("no grant covers the secrets of an access folder, also if the router waives them", () => {
  const paths = privatePathsOf(
    configOf("", "--access-dir a --tokens disabled --tls disabled"),
  );
  const names = [
    "token",
    "tokens",
    "key.pem",
    "ca-key.pem",
    "routers",
    "sidecars",
    "services",
    "operator",
  ];
  assertEquals(paths, names.map((name) => join("a", name)));
});
