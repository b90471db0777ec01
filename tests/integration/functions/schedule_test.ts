/** Goal: a function and a query keep their schedule. Method: a real router is killed, and its pipeline is renamed. */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { DatabaseSync } from "node:sqlite";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";

function pipeline(schedule: string, head = "id: p"): string {
  return `${head}
enabled: true
stages:
  - id: poll
    function: { ${schedule}, code: "export default (n = 1) => ({ records: [{ json: n }], cursor: n + 1 })" }
  - id: read
    connector: { sqlite: { ${schedule}, path: shop.db, query: select 1 as n } }
  - { id: out, connector: log }
edges: [poll -> out, read -> out]`;
}

Deno.test("a schedule holds after a kill, a rename and an edit, and trigger starts a run", async () => {
  await using router = await HostedRouter.start({
    args: ["--connector-dirs", "."],
  });
  using shop = new DatabaseSync(`${router.folder}/shop.db`);
  shop.exec("create table t (n)");
  const shows = (pattern: RegExp, ...words: string[]) =>
    until(async () => pattern.test((await router.ctl(...words)).stdout));
  for (
    const [schedule, reason] of Object.entries({
      "cron: daily": "must have the fields minute",
      'cron: "61 * * * *"': "minute: 61",
      'cron: "@daily", every: 1h': 'either "every" or "cron"',
      'cron: "@daily", time_zone: Mars': "the name of a time zone",
      "every: 1h, time_zone: UTC": 'which needs "cron"',
    })
  ) {
    const { stderr } = await router.tryApply(pipeline(schedule));
    assertEquals(stderr.split(reason).length - 1, 2, stderr);
  }

  await router.apply(pipeline("every: 24h"));
  await shows(/poll: last run .*\n.*read: last run /, "status");
  await shows(/after page 1/, "offsets", "p/poll");
  await shows(/at the end of a result/, "offsets", "p/read");
  await router.restart("SIGKILL");
  await router.apply(
    pipeline('cron: "0 12 29 2 *", time_zone: Asia/Tokyo', "id: q\nwas: p"),
  );
  await shows(
    /(q\/\w+: last run \S+, next run \d+-02-29T03:00:00Z\s*){2}/,
    "status",
  );
  assertEquals(router.logged, []);

  assertMatch(
    (await router.ctl("trigger", "q")).stdout,
    /q\/poll requested\n.*q\/read requested/,
  );
  await until(() => router.logged.length >= 2);
  await router.ctl("trigger", "q", "--stage", "poll");
  await until(() => router.logged.includes("3"));
  assertEquals(router.logged.length, 3);
  assertStringIncludes(
    (await router.ctl("trigger", "q", "--stage", "out")).stderr,
    'no source "out" with "every" or "cron"',
  );
  await router.ctl("disable", "q");
  assertStringIncludes(
    (await router.ctl("trigger", "q")).stderr,
    "is disabled",
  );
});
