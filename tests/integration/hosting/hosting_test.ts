/** The host of connectors, with a real router and pipeline files. */
import {
  assert,
  assertEquals,
  assertMatch,
  assertStringIncludes,
} from "@std/assert";
import { pause } from "../../../lib/base/pause.ts";
import { serveSink } from "../../../lib/sdk/serve_sink.ts";
import { serveSource } from "../../../lib/sdk/serve_source.ts";
import { ctl } from "../../fixtures/process/ctl.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { pageExample } from "../recipes/page_example.ts";
import { ticks, upTo } from "./ticks.ts";

Deno.test("a hosted source continues at its cursor after an update and a restart, and starts again after a reset", async () => {
  const counting = (count: number) =>
    ticks(`rate: 1000, count: ${count}, template: "{{n}}"`);
  await using router = await HostedRouter.start();
  assertEquals(await router.apply(counting(3)), "");
  await until(() => router.logged.length === 3);
  await router.apply(counting(5));
  await until(() => router.logged.includes("5"));
  assertEquals(router.logged, upTo(5));

  await router.restart("SIGTERM");
  assertMatch(
    (await router.ctl("offsets", "ticks/clock")).stdout,
    /^PARTITION +NEXT +HELD BACK BY +WATERMARK +RESUMES\n0 +\d+ +- +- +after record 5\n$/,
  );
  await router.apply(counting(6));
  await until(() => router.logged.includes("6"));
  assertEquals(router.logged, ["6"]);

  const { stdout } = await router.ctl("get", "ticks");
  assertStringIncludes((await router.tryApply(stdout)).stdout, "unchanged");
  const refused = await router.ctl(
    "offsets",
    "reset",
    "ticks/clock",
    "--yes",
    "--to",
    "2",
  );
  assertStringIncludes(refused.stderr, "can only start again at its beginning");
  assertEquals(
    (await router.ctl(
      "offsets",
      "reset",
      "ticks/clock",
      "--yes",
      "--to=earliest",
    )).stderr,
    "",
  );
  await until(() => router.logged.length === 7);
  assertEquals(router.logged, ["6", ...upTo(6)]);
});

Deno.test("a connector gets only the secrets that the operator has granted, and none is shown", async () => {
  await using router = await HostedRouter.start({
    args: ["--connector-env", "SHOP_*", "--connector-dirs", "secrets"],
    env: { SHOP_WORD: "sesame", OTHER: "x" },
  });
  const refusal = async (template: string) =>
    (await router.tryApply(ticks(`template: "${template}"`))).stderr;
  assertStringIncludes(
    await refusal("${env:OTHER}"),
    `pipeline.yaml:4: stages[0].connector cannot work: Connectors may not use "OTHER": start the router with '--connector-env=SHOP_*,OTHER'`,
  );
  assertStringIncludes(
    await refusal("${file:secrets/../pipeline.yaml}"),
    "--connector-dirs",
  );
  assertStringIncludes(
    await refusal("${env:SHOP_NONE}"),
    "the variable is not set",
  );
  await Deno.mkdir(`${router.folder}/secrets`);
  await Deno.writeTextFile(`${router.folder}/secrets/word`, "{{hidden}}\n");
  const invalid = await refusal("${file:secrets/word}");
  assertStringIncludes(
    invalid,
    "template must be a text whose placeholders are",
  );
  assert(!invalid.includes("hidden"), invalid);

  await Deno.writeTextFile(`${router.folder}/secrets/word`, "open\r\n");
  await router.apply(
    ticks('count: 1, template: "${file:secrets/word} ${env:SHOP_WORD}"'),
  );
  await until(() => router.logged.length > 0);
  assertEquals(router.logged, ["open sesame"]);
  assertStringIncludes(
    (await router.ctl("get", "ticks")).stdout,
    "${env:SHOP_WORD}",
  );
});

Deno.test("a service with cursors continues after its last settled record", async () => {
  await using router = await HostedRouter.start();
  await router.apply(
    ticks("").replace(/connector: \{ generate.*\} \}(?= \})/, "source: pages"),
  );
  for (const count of [3, 5]) {
    let stored = "";
    await using _source = await serveSource({
      async *read({ cursor = "page 0" }) {
        for (const n of upTo(count).slice(Number(cursor.slice(5)))) {
          yield { cursor: `page ${n}`, payload: new TextEncoder().encode(n) };
        }
      },
      stored: (_partition, cursor) => void (stored = cursor),
    }, {
      address: "127.0.0.1:0",
      sourceId: "pages",
      register: {
        router: router.url,
        service: { serviceId: `pages-${count}`, name: "pages" },
      },
    });
    await until(() =>
      stored === `page ${count}` && router.logged.length >= count
    );
    assertEquals(router.logged, upTo(count));
  }
});

Deno.test("a router with scoped permissions names the one that connectors need, and then runs them", async () => {
  const deno = [
    "--allow-net=127.0.0.1",
    "--allow-read=data",
    "--allow-write=data",
    "--ignore-env",
  ];
  await using router = await HostedRouter.start({
    deno,
    args: ["--connector-hosts=127.0.0.1"],
  });
  const { stderr } = await router.tryApply(ticks("count: 1"));
  deno.push(/--allow-read=\S+/.exec(stderr)![0]);
  await router.restart();
  assertEquals(await router.apply(ticks("count: 1")), "");
  await until(() => router.logged.length === 1);
});

Deno.test("the file with generate and log in the manual runs as it stands", async () => {
  await using router = await HostedRouter.start();
  await router.apply(pageExample("../connectors"));
  await until(() => router.logged.length === 3);
  assertEquals(router.logged, ["tick 1", "tick 2", "tick 3"]);
});

Deno.test("an update of a hosted source does not repeat the records in flight", async () => {
  const file = (count: number) =>
    ticks(`rate: 1000, count: ${count}, template: "{{n}}"`).replace(
      "connector: log",
      "sink: slow",
    );
  await using router = await HostedRouter.start();
  const written: string[] = [];
  let delayMs = 100;
  await using _sink = await serveSink(async ({ payload }) => {
    await pause(delayMs);
    written.push(new TextDecoder().decode(payload));
  }, {
    address: "127.0.0.1:0",
    concurrency: 1,
    register: {
      router: router.url,
      service: { serviceId: "slow-1", name: "slow" },
    },
  });
  await router.apply(file(200));
  await until(() => written.length > 0);
  await router.apply(file(201));
  // The sink stays slow until the new connector is ready.
  const slowCount = Math.min(200, written.length + 20);
  await until(() => written.length >= slowCount);
  delayMs = 0;
  await until(() => written.includes("201"));
  assertEquals(written, upTo(201));
});

Deno.test("a reset is refused for a source that cannot go back", async () => {
  await using router = await HostedRouter.start();
  await router.apply(JSON.stringify({
    id: "hooks",
    stages: [
      { id: "in", connector: { http: { listen: "127.0.0.1:1" } } },
      { id: "out", connector: "log" },
    ],
    edges: ["in -> out"],
  }));
  const { code, stderr } = await router.ctl(
    "offsets",
    "reset",
    "hooks/in",
    "--yes",
    "--to=earliest",
  );
  assertEquals(code === 0, false);
  assertStringIncludes(stderr, "a port keeps no records");
});

Deno.test("a refusal, a dry run and a start name all grants, and one restart with them is enough", async () => {
  const granting = (env: string, hosts: string) => [
    `--connector-env=${env}`,
    `--connector-hosts=${hosts}`,
  ];
  const args = granting("OTHER", "localhost:1");
  await using router = await HostedRouter.start({
    args,
    env: { API_TOKEN: "Bearer 0123456789" },
  });
  const restartWith = (flags: string[]) =>
    router.restart("SIGTERM", () => args.splice(0, Infinity, ...flags));
  const file = `id: p
enabled: true
stages:
  - { id: in, source: in }
  - id: a
    connector: { http: { url: "http://127.0.0.1:2", headers: { Authorization: "\${env:API_TOKEN}" } } }
  - { id: b, connector: { http: { url: "http://127.0.0.1:3" } } }
edges: [in -> a, in -> b]`;
  const whole = granting(
    "OTHER,API_TOKEN",
    "localhost:1,127.0.0.1:2,127.0.0.1:3",
  );
  const wholeText = `'${whole.join("' '")}'`;
  assertStringIncludes(
    (await router.tryApply(file)).stderr,
    `start the router with ${wholeText}`,
  );
  const path = `${router.folder}/pipeline.yaml`;
  assertStringIncludes(
    (await ctl(["apply", "--dry-run", "-f", path], {})).stderr,
    "--connector-env=API_TOKEN '--connector-hosts=127.0.0.1:2,127.0.0.1:3'",
  );
  const dryRun = () => router.ctl("apply", "--dry-run", "-f", path);
  assertStringIncludes(
    (await dryRun()).stderr,
    `Start each router with: ${wholeText}\n`,
  );
  await restartWith(whole);
  assertEquals((await dryRun()).stderr.match(/--connector/), null);
  await router.apply(file);
  await restartWith(granting("OTHER", "localhost:1"));
  await until(() =>
    router.process.lines.some((line) => line.includes(wholeText))
  );
});
