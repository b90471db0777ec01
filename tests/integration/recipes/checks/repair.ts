/** The rows of the bad deploy are repaired, and no alert comes twice. The router is killed right after the reset. */
import { assertEquals } from "@std/assert";
import { DatabaseSync } from "node:sqlite";
import type { RecipeChecks } from "../../../fixtures/manual/recipe.ts";
import { freePort } from "../../../fixtures/process/free_ports.ts";
import { until } from "../../../fixtures/time/until.ts";

export const checks: RecipeChecks = {
  "Repair a bad deploy": async (recipe) => {
    recipe.replace(":8080", `:${freePort()}`);
    recipe.env.NO_PROXY = "127.0.0.1";
    await recipe.runNext();
    using database = new DatabaseSync(`${recipe.folder}/shop.db`);
    database.exec("pragma busy_timeout = 10000");
    const hasEuros = (expected: string) =>
      until(() =>
        database.prepare("select euros from payments order by id").all()
          .map(({ euros }) => euros).join(" ") === expected
      );
    await recipe.runNext();
    await hasEuros("12 50 70");
    await recipe.runNext();
    await hasEuros("12 5 7");

    await recipe.shell(
      "conveyor offsets reset payments/hooks --to earliest --only store --yes",
    );
    await recipe.crash();
    await recipe.shell(`conveyor serve payments.yaml &
      until conveyor get payments >/dev/null 2>&1; do sleep 0.2; done
      until pay 4 failed 900; do sleep 0.2; done`);
    await hasEuros("12 5 7 9");
    await recipe.shell("kill $!; wait $! || true");
    assertEquals(recipe.read("alerts.jsonl").match(/(?<="id":)\d/g), [
      "2",
      "4",
    ]);
  },
};
