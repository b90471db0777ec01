/**
 * Goal: `cutover` can be run again after it has ended at any point. Method: the command leaves, or the
 * router is killed, at one step after the other, while the application writes. It runs only with `-- long`.
 */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { VerifyClient } from "../../../clients/verify_client.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { postgresMissing, PostgresServer } from "../servers/postgres.ts";
import { Moving, scriptOf } from "./moving.ts";

const steps = [
  /^schema, 9 /,
  /^schema, 30 /,
  /^rehearsing/,
  /^copying/,
  /^refreshing/,
  /^setting/,
  /^stopping/,
];

/** Ends a run when it reports this step. */
async function interrupt(
  router: HostedRouter,
  { id }: Moving,
  step: RegExp,
  kills: boolean,
): Promise<void> {
  await using client = await VerifyClient.connect(router.url);
  for await (const { activity } of client.cutover({ pipelineId: id })) {
    if (!step.test(activity)) continue;
    return kills ? await router.restart() : undefined;
  }
  throw new Error(`The run has ended without ${step}`);
}

for (const kills of Deno.args.includes("long") ? [false, true] : []) {
  testOrSkip(
    postgresMissing,
    `cutover goes on after the end of the ${kills ? "router" : "command"}`,
    async () => {
      await using server = await PostgresServer.start();
      await using router = await HostedRouter.start();
      await using moving = await Moving.create("shop", router, server);
      const { source } = moving;
      await moving.createEveryObject();
      await moving.mirror();
      const write = () => source`insert into animals default values`;

      let isWriting = !kills;
      const writes = (async () => {
        while (
          isWriting
        ) {
          await source`insert into animals (name) select 'x' from pg_sleep(0.05)`;
        }
      })();
      await interrupt(router, moving, steps[0]!, kills);
      if (!kills) {
        assertStringIncludes(
          (await moving.cutover(69)).stderr,
          "still written: table public.animals",
        );
        isWriting = false;
        await writes;
        await source.unsafe(scriptOf("migrations.sql"));
      }
      for (const step of steps.slice(1)) {
        await write();
        await interrupt(router, moving, step, kills);
      }
      await interrupt(router, moving, /^validating 2 /, kills);
      await moving.cutover(0);
      assertEquals(await moving.hasSlot(), false);
      await moving.assertEqualDumps();
      await moving.assertEqualData();
    },
  );
}
