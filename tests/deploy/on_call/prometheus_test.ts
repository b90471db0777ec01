/**
 * A real Prometheus watches three routers with the shipped rules, whose times are not shortened. Routine work
 * raises no alert. Then ten pipelines break, one router dies, and at last a second one. Each raises one alert.
 */
import { assertEquals } from "@std/assert";
import { problemKinds } from "../../../lib/core/monitoring/problems/kinds.ts";
import { postgresMissing } from "../../fixtures/servers/postgres.ts";
import { prometheusMissing } from "../../fixtures/servers/prometheus.ts";
import { redisMissing } from "../../fixtures/servers/redis.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { until } from "../../fixtures/time/until.ts";
import { Site } from "./site.ts";
import { applyHooks, troubles } from "./troubles.ts";

/** Long enough for the requests of the strangers to open a problem, if they could. */
const idleMs = problemKinds.requests_refused.opensAfterMs! + 10_000;
const everFired = 'count_over_time(ALERTS{alertstate="firing"}[1h])';

testOrSkip(
  prometheusMissing ?? postgresMissing ?? redisMissing,
  "Prometheus raises one alert for each trouble, and none for routine work",
  async (t) => {
    await using site = new Site();
    await site.start();
    const { nodes } = site.cluster;
    const breaks: (() => unknown)[] = [];
    for (const { id, prepare } of troubles) {
      breaks.push(await prepare(site, id));
    }

    await t.step(
      "a rolling restart, an apply, strangers and idle time",
      async () => {
        for (const node of nodes) {
          assertEquals(await node.stop(), 0);
          await site.startRouter(node);
        }
        await applyHooks(site, "another-one");
        await applyHooks(site, "the-right-one");
        for (let path = 0; path < 30; path++) {
          await until(async () =>
            await site.post(1, undefined, `${path}`) === 401
          );
        }
        // An alert that is not even pending cannot fire later in the night.
        const idleFromMs = Date.now();
        await until(() => Date.now() - idleFromMs > idleMs);
        await reaches(site, "ALERTS", []);
        assertEquals(await site.alerts(everFired), []);
        const refused = await site.prometheus.query(
          "sum without (instance, job) (conveyor_source_requests_refused_total) >= 30",
        );
        assertEquals(refused, [{
          pipeline: "hooks",
          stage: "in",
          reason: "signature",
        }]);
      },
    );

    const expected = [
      "RouterDown",
      ...troubles.map(({ alert, id, stage }) => `${alert} ${id} ${stage}`),
    ];
    await t.step("a dead router and ten broken pipelines", async () => {
      await nodes[2]!.kill();
      for (const step of breaks) await step();
      await reaches(site, "ALERTS", expected);
      await reaches(site, everFired, expected, 130_000);
      assertEquals(await site.alerts("ALERTS"), expected.toSorted());
    });

    await t.step(
      "an accepted request ends the refusals on all routers",
      async () => {
        await applyHooks(site, "the-right-one");
        await until(async () => await site.post(1, "the-right-one") === 200);
        const open = 'conveyor_problem{kind="requests_refused"}';
        await until(async () =>
          (await site.prometheus.query(open)).length === 0
        );
      },
    );

    await t.step("a lost majority", async () => {
      await nodes[1]!.kill();
      await reaches(site, everFired, [...expected, "NoLeader"]);
      assertEquals(await site.alerts('ALERTS{alertstate="pending"}'), []);
    });

    await t.step(
      "Prometheus answers each query of the Grafana file",
      async () => {
        const text = await Deno.readTextFile("docs/deploy/dashboard.json");
        const { panels } = JSON.parse(
          text.replaceAll("$__rate_interval", "1m"),
        );
        for (const { targets } of panels) {
          for (const { expr } of targets) await site.prometheus.query(expr);
        }
      },
    );
  },
);

/** Waits until the query gives exactly these alerts. A failure shows the difference. */
async function reaches(
  site: Site,
  query: string,
  alerts: readonly string[],
  stallMs = 60_000,
): Promise<void> {
  const wanted = alerts.toSorted();
  await until(
    async () => `${await site.alerts(query)}` === `${wanted}`,
    { stallMs, pollMs: 1_000 },
  ).catch(async () => assertEquals(await site.alerts(query), wanted));
}
