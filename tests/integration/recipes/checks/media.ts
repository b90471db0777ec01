import { assertEquals, assertStringIncludes } from "@std/assert";
import type { RecipeChecks } from "../../../fixtures/manual/recipe.ts";
import { freePort } from "../../../fixtures/process/free_ports.ts";
import { python } from "../../../fixtures/servers/grpc_python.ts";

export const checks: RecipeChecks = {
  "Send images or audio to a model": {
    missing: python.missing,
    check: async (recipe) => {
      recipe.env.PATH = `${python.bin}:${recipe.env.PATH}`;
      recipe.replace(":50061", `:${freePort()}`);
      await recipe.run();
      await recipe.shell("conveyor test");

      // The file is larger than any message.
      const path = "media/Zoë's talk, part 1.wav";
      const bytes = 70e6;
      const output = await recipe.shell(`truncate -s ${bytes} "${path}"
        printf '%s\\n' media/gone.png media/../model.py "${path}" >> paths.txt
        conveyor once media.yaml --data-dir state || true`);
      assertStringIncludes(output, "3 read, 1 written, 0 filtered, 2 refused");
      const added = recipe.read("results.jsonl").trim().split("\n").slice(2);
      assertEquals(added.map((line) => JSON.parse(line)), [{ path, bytes }]);
    },
  },
};
