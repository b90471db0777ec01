/**
 * Goal: a real application leaves MySQL or MariaDB while it writes, and works at PostgreSQL. Method: a club
 * in Django moves in both ways, and its own tests run on the moved database. Nobody is a superuser. It runs
 * only with `-- long`, after `.ci/servers/frameworks`.
 */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import {
  flavors,
  mysqlMissing,
  MySqlServer,
} from "../../fixtures/servers/mysql.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { serversFolder } from "../../fixtures/servers/server_program.ts";
import { MySqlMoving } from "./mysql_moving.ts";

const python = `${serversFolder}/frameworks/bin/python`;
const program = fileURLToPath(
  new URL("applications/django_club.py", import.meta.url),
);
const missing = postgresMissing ??
  (existsSync(python)
    ? undefined
    : "Django is not installed; run .ci/servers/frameworks");

const ways = {
  own: { replace_rows: true, foreign_keys: "at_switch" },
  made: { lower_case: true, tinyint1: "boolean", time_zone: "UTC" },
};

/** A command of the club. Its input ends with `end`, which returns its output. */
function startClub(cwd: string, ...args: string[]) {
  const child = new Deno.Command(python, {
    args: ["-B", program, ...args],
    cwd,
    ...{ stdin: "piped", stdout: "piped", stderr: "piped" } as const,
  }).spawn();
  const output = child.output(), decoder = new TextDecoder();
  let closed: Promise<void> | undefined;
  const end = async (): Promise<string> => {
    await (closed ??= child.stdin.close());
    const { success, stdout, stderr } = await output;
    assert(success, decoder.decode(stderr));
    return decoder.decode(stdout);
  };
  return { end, [Symbol.asyncDispose]: async () => void await end() };
}

async function move(moving: MySqlMoving, way: keyof typeof ways, cwd: string) {
  const { sourceUrl, targetUrl } = moving, isOwn = way === "own";
  const club = (command: string, url: string) =>
    startClub(cwd, command, url, ...isOwn ? ["rich"] : []);
  await club("install", sourceUrl).end();
  if (isOwn) await club("migrate", targetUrl).end();
  await using members = club("use", sourceUrl);
  await until(async () => await moving.from.count(`${way}.club_booking`) > 0);
  await moving.mirror({}, ways[way]);
  const { changes } = await moving.cutover(0, "--prepare");
  assertEquals(Boolean(changes), !isOwn);
  await moving.cutover(0, "--check");
  assertStringIncludes((await moving.cutover(69)).stderr, "still written");
  await members.end();
  await moving.cutover(0);
  assertEquals(
    await club("dump", targetUrl).end(),
    await club("dump", sourceUrl).end(),
  );
  assertEquals(
    await moving.texts(
      "select count(*) from pg_constraint where contype = 'f' and convalidated",
    ),
    [
      await moving.from.value(
        `select count(*) from information_schema.referential_constraints where constraint_schema = '${way}'`,
      ),
    ],
  );
  await club("test", targetUrl).end();
}

for (const flavor of Deno.args.includes("long") ? flavors : []) {
  testOrSkip(
    mysqlMissing(flavor) ?? missing,
    `a club of Django leaves ${flavor}`,
    async (t) => {
      await using from = await MySqlServer.start({ flavor, superuser: false });
      await using server = await PostgresServer.start({ superuser: false });
      await using router = await HostedRouter.start();
      for (const way of ["own", "made"] as const) {
        await t.step(`for ${way} tables`, async () => {
          await using moving = await MySqlMoving
            .create(way, router, from, server);
          await Deno.mkdir(`${router.folder}/${way}`);
          await move(moving, way, `${router.folder}/${way}`);
        });
      }
    },
  );
}
