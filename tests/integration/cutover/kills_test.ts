/**
 * Goal: `cutover` can be run again after it has ended at any point. Method: the command leaves, or the
 * router is killed, at one step after the other, while the application writes. It runs only with `-- long`.
 */
import { assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { VerifyClient } from "../../../clients/verify_client.ts";
import { ServerProcess } from "../../fixtures/process/server_process.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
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
  for await (
    const { activity } of client.cutover({ pipelineId: id, freeze: false })
  ) {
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

if (Deno.args.includes("long")) {
  testOrSkip(
    postgresMissing,
    "a frozen source opens after a kill",
    async () => {
      await using server = await PostgresServer.start();
      await using router = await HostedRouter.start();
      await using moving = await Moving.create("shop", router, server);
      await moving.source.unsafe(`
      create table orders (id serial primary key); create table history (note text);
      create table items (id serial primary key, "order" int references orders)`);
      await moving.mirror();
      const flags = ["--verify", "before"];
      await moving.defaultCutover(0, "--prepare", ...flags);
      const write = () =>
        server.restore("insert into orders default values", moving.sourceUrl);
      const requireFrozen = () =>
        assertRejects(write, Error, "read-only transaction");

      /** Returns the statement that the command has printed. */
      const killAt = async (step: string, victim: "command" | "router") => {
        await using command = new ServerProcess(["cutover", "shop", ...flags], {
          script: "clients/ctl/main.ts",
          env: { CONVEYOR_ROUTER: router.url },
        });
        await command.line(step);
        if (victim === "router") await router.restart();
        else command.signal("SIGKILL");
        await command.ended();
        return (await command.line("is frozen")).split("run there: ")[1]!;
      };

      await killAt("confirming", "command");
      await until(() => write().then(() => true, () => false));

      const undo = await killAt("confirming", "router");
      await requireFrozen();
      assertStringIncludes((await moving.cutover(0, "--check")).stderr, undo);
      await server.restore(undo, moving.sourceUrl);
      await write();

      // The source starts again while it is frozen.
      for (const step of ["copying", "setting", "stopping"]) {
        await killAt(step, "router");
        await requireFrozen();
      }
      await moving.defaultCutover(0, ...flags);
      await requireFrozen();
      assertEquals(await moving.hasSlot(), false);
      await moving.assertEqualDumps();
      await moving.assertEqualData();
      await server.restore(
        "insert into orders default values",
        moving.targetUrl,
      );
    },
  );
}
