import { assertEquals, assertStringIncludes } from "@std/assert";
import { templates } from "../../../../lib/cli/commands/init/templates.ts";
import { readSource } from "../../../../lib/pack/package_files.ts";
import { Recipe, type RecipeChecks } from "../../../fixtures/manual/recipe.ts";
import { freePort } from "../../../fixtures/process/free_ports.ts";
import {
  icebergBin,
  icebergInstall,
  icebergMissing,
} from "../../../fixtures/servers/iceberg.ts";

export const checks: RecipeChecks = {
  "Append to an Iceberg table": {
    missing: icebergMissing,
    // The recipe's own page begins with the same commands, and has more.
    check: async ({ folder, env }) => {
      const page = readSource("docs/tasks/iceberg.md");
      assertStringIncludes(
        page,
        templates.find(({ name }) => name === "iceberg")!.steps,
      );
      const own = `${folder}/mes données`;
      Deno.mkdirSync(own);
      await using recipe = new Recipe(page, own, {
        ...env,
        PATH: `${icebergBin}:${env.PATH}`,
      });
      await recipe.init();
      recipe.replace(icebergInstall, "");
      recipe.replace(":50062", `:${freePort()}`);
      await recipe.run();

      // Without its state, the file is read again.
      await recipe.shell("conveyor test; conveyor once iceberg.yaml");
      const rows = await recipe.shell("python show.py");
      assertEquals(rows.match(/^\d+(?= \|)/gm)!.sort(), [
        "1",
        "2",
        "4",
        "9007199254740993",
      ]);
    },
  },
};
