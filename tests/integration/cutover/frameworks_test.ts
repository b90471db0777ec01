/**
 * Goal: a real application lives through its migrations under a mirror, and then starts at the target.
 * Method: Django and Alembic each migrate a shop through 20 versions, and its own tests run after
 * `cutover`. It runs only with `-- long`, after `.ci/servers/frameworks`.
 */
import { assert } from "@std/assert";
import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { serversFolder } from "../../fixtures/servers/server_program.ts";
import { Moving } from "./moving.ts";

const python = `${serversFolder}/frameworks/bin/python`;
const missing = postgresMissing ??
  (existsSync(python)
    ? undefined
    : "Django and Alembic are not installed; run .ci/servers/frameworks");

for (const name of Deno.args.includes("long") ? ["django", "alembic"] : []) {
  const program = fileURLToPath(
    new URL(`applications/${name}_shop.py`, import.meta.url),
  );
  // With an early --prepare, half of the migrations meet a target with constraints and indexes.
  for (const isPrepared of [false, true]) {
    testOrSkip(
      missing,
      `a shop of ${name} moves${isPrepared ? ", prepared early" : ""}`,
      async () => {
        await using server = await PostgresServer.start();
        await using router = await HostedRouter.start();
        await using moving = await Moving.create("shop", router, server);
        const shop = async (...args: string[]) => {
          const { success, stderr } = await new Deno.Command(python, {
            args: ["-B", program, ...args],
            cwd: router.folder,
          }).output();
          assert(success, new TextDecoder().decode(stderr));
        };
        await shop("migrate", moving.sourceUrl, "1", "1");
        await moving.mirror();
        await shop("migrate", moving.sourceUrl, "2", "8");
        if (isPrepared) await moving.cutover(0, "--prepare");
        await shop("migrate", moving.sourceUrl, "9", "20");
        await moving.cutover(0);
        await moving.assertEqualDumps();
        // The switch refreshes a view that is older at the source.
        if (name === "alembic") {
          await moving.source`refresh materialized view spending`;
        }
        await moving.assertEqualData();
        await shop("test", moving.targetUrl);
      },
    );
  }
}
