/** Hosted sources with a record above a limit of their router. */
import { assertEquals, assertMatch } from "@std/assert";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { pipeline } from "./large_records.ts";

const large = "x".repeat(3_000_000);

async function readLargeLine(router: HostedRouter): Promise<void> {
  await Deno.writeTextFile(`${router.folder}/in.txt`, `a\n${large}\nbb\n`);
  await router.apply(
    pipeline("connector: { file: { path: in.txt, format: text } }"),
  );
}

Deno.test("a record above --max-message-bytes is a dead letter, which a higher limit lets through", async () => {
  const args = ["--max-message-bytes", "2097152"];
  await using router = await HostedRouter.start({ args });
  await readLargeLine(router);
  await until(async () =>
    router.logged.includes("2") &&
    (await router.stage("large", "in"))?.recordsDeadLettered === 1n
  );
  assertEquals(router.logged, ["1", "2"]);
  assertMatch(
    (await router.ctl("letters", "list")).stdout,
    /in.txt:2.*too large.* 3000\d+ bytes.*Raise --max-message-bytes/,
  );
  const replay = () => router.ctl("letters", "replay", "--all");
  assertMatch((await replay()).stdout, /0 settled, 1 kept/);

  args[1] = "16777216";
  await router.restart("SIGTERM");
  assertMatch((await replay()).stdout, /1 settled, 0 kept/);
  await until(() => router.logged.length > 0);
  assertEquals(router.logged, ["3000000"]);
});

Deno.test("a source waits at a record above --buffer-total-bytes, which a higher limit lets through", async () => {
  const args = ["--buffer-total-bytes", "2097152"];
  await using router = await HostedRouter.start({ args });
  await readLargeLine(router);
  await until(async () =>
    /in.txt:2.*too large.*waits.*raise --buffer-total-bytes/
      .test((await router.stage("large", "in"))?.trouble ?? "")
  );
  await until(() => router.logged.length > 0);
  assertEquals(router.logged, ["1"]);

  args[1] = "16777216";
  await router.restart("SIGTERM");
  await until(() => router.logged.includes("2"));
  assertEquals(router.logged, ["3000000", "2"]);
});

for (const flag of ["--max-message-bytes", "--buffer-total-bytes"]) {
  Deno.test(`a webhook reports a record above ${flag} to its sender, and continues`, async () => {
    await using router = await HostedRouter.start({ args: [flag, "2097152"] });
    const address = `127.0.0.1:${freePort()}`;
    await router.apply(
      pipeline(`connector: { http: { listen: "${address}", format: text } }`),
    );
    const post = async (body: string) => {
      const answer = await fetch(`http://${address}`, { method: "POST", body });
      return `${answer.status} ${await answer.text()}`;
    };
    await until(() =>
      post("a").then((answer) => answer.startsWith("2"), () => false)
    );
    assertMatch(
      await post(`${large}\nbb\n`),
      /^422.*the limit is 2097152/,
    );
    await until(() => router.logged.includes("2"));
    assertEquals(router.logged, ["1", "2"]);
  });
}
