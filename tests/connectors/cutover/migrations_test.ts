/**
 * Goal: `cutover` mends the target after any migration. Method: each kind of migration of the random test
 * of mirrors runs on tables of its own, before or after `--prepare`. It runs only with `-- long`.
 */
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { churnSql, kinds, Scene } from "../mirror/migrations/scene.ts";
import { postgresMissing, PostgresServer } from "../servers/postgres.ts";
import { Moving } from "./moving.ts";

for (const flag of Deno.args.includes("long") ? ["--check", "--prepare"] : []) {
  testOrSkip(
    postgresMissing,
    `cutover follows all migrations after ${flag}`,
    async () => {
      await using server = await PostgresServer.start();
      await using router = await HostedRouter.start();
      await using moving = await Moving.create("shop", router, server);
      const scenes = Object.keys(kinds).map((name, at) =>
        new Scene(`k${100 + at}`, [name])
      );
      await moving.source.unsafe(churnSql);
      for (const { setupSql } of scenes) await moving.source.unsafe(setupSql);
      await moving.mirror();
      await moving.cutover(flag === "--check" ? 1 : 0, flag);
      for (const step of scenes.flatMap((it) => it.migrate(it.kindNames[0]!))) {
        await moving.source.unsafe(step);
      }
      await moving.cutover(0);
      await moving.assertEqualDumps();
      await moving.assertEqualData();
    },
  );
}
