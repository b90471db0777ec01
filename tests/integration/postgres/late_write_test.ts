/** A slot cannot go back. So a late write is repaired from memory, and is reported only if that memory is lost. */
import { assertEquals, assertMatch } from "@std/assert";
import { ReplacingApi } from "../../fixtures/mocks/replacing_api.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";

testOrSkip(
  postgresMissing,
  "a late write behind postgres",
  async ({ step }) => {
    await using server = await PostgresServer.start();
    await using known = new ReplacingApi(), unknown = new ReplacingApi();
    await using router = await HostedRouter.start();
    await server.sql.unsafe(
      "create table items (id int primary key, price int)",
    );
    const sink = ({ url }: ReplacingApi) =>
      `connector: { http: { url: "${url}", method: PUT } }, retry: { attempt_timeout: 3s }`;
    await router.apply(`
    id: prices
    enabled: true
    stages:
      - { id: read, connector: { postgres: { url: "${server.url}", tables: [items] } } }
      - { id: known, ${sink(known)}, replaces_by: json.after.id }
      - { id: unknown, ${sink(unknown)} }
    edges: [read -> known, read -> unknown]`);
    const apis = [known, unknown];
    const priceOf = (body = "{}"): number => JSON.parse(body).after?.price;
    const allHave = (price: number) =>
      until(() =>
        apis.every(({ applied }) => priceOf(applied.at(-1)) === price)
      );
    const gaps = async () => (await router.ctl("gaps", "-o", "json")).stdout;
    const warnings = () =>
      router.process.lines.filter((line) =>
        line.includes("A write may have arrived after newer ones")
      );
    /** Both targets end with the older of two prices. */
    const overwrite = async (older: number): Promise<void> => {
      for (const api of apis) api.loseOne((body) => priceOf(body) === older);
      await server.sql.unsafe(`update items set price = ${older}`);
      await server.sql.unsafe(`update items set price = ${older + 1}`);
      await allHave(older + 1);
      for (const api of apis) api.applyLate();
    };
    await server.sql.unsafe("insert into items values (1, 1)");
    await allHave(1);

    await step("the router repairs it, and reports nothing", async () => {
      await overwrite(10);
      for (const api of apis) api.takeAll();
      await allHave(11);
      assertEquals([JSON.parse(await gaps()), warnings()], [[], []]);
    });

    await step(
      "after a restart, the advice of the gap repairs it",
      async () => {
        await overwrite(20);
        await router.restart(
          "SIGTERM",
          () => apis.forEach((api) => api.takeAll()),
        );
        await until(async () => (await gaps()).includes("known"));
        await until(() => warnings().length > 0);
        assertMatch(warnings().join(), /stage=unknown/);
        assertEquals(JSON.parse(await gaps()).length, 1);
        assertMatch(await gaps(), /an UPDATE that sets a column to itself/);
        await allHave(20);
        await server.sql.unsafe("update items set price = price");
        await allHave(21);
      },
    );
  },
);
