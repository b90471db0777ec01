/** The manual's example of a configuration file is valid. */
import { assertEquals } from "@std/assert";
import { readConfigFile } from "../../../../lib/cli/settings/config_file.ts";
import { Configuration } from "../../../../lib/cli/settings/configuration.ts";
import {
  serverSettings,
  toRouterOptions,
} from "../../../../lib/cli/settings/server_settings.ts";
import { resolveRouterOptions } from "../../../../lib/router/router_options.ts";
import { blockUnder } from "../../../fixtures/manual/manual_blocks.ts";

Deno.test("the settings in the manual exist", async () => {
  const yaml = await blockUnder("docs/tasks/operations.md", "Settings", "yaml");
  const values = readConfigFile(serverSettings, "conveyor.yaml", yaml);
  const config = new Configuration(serverSettings, [values]);
  resolveRouterOptions(
    await toRouterOptions(config, () => Promise.reject(new Error("no file"))),
  );
  assertEquals(values.size, 4);
});
