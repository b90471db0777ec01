/** The host of connectors, with a real router and pipeline files. */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { HostedRouter } from "../fixtures/hosted_router.ts";
import { until } from "../fixtures/until.ts";

function ticks(options: string): string {
  return `id: ticks
enabled: true
stages:
  - { id: clock, connector: { generate: { ${options} } } }
  - { id: out, connector: log }
edges: [clock -> out]
`;
}

function upTo(count: number): string[] {
  return Array.from({ length: count }, (_, at) => `${at + 1}`);
}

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

Deno.test("a hosted source loses no record when its router is killed", async () => {
  await using router = await HostedRouter.start();
  await router.apply(ticks('rate: 2000, count: 6000, template: "{{n}}"'));
  await until(() => router.logged.length >= 1_500);
  const killed = router.process;
  await router.restart();
  const all = () => new Set([...HostedRouter.logged(killed), ...router.logged]);
  await until(() => all().has("6000"));
  assertEquals([...all()], upTo(6_000));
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
    'pipeline.yaml:4: stages[0].connector cannot work: Connectors may not use "OTHER": start the router with --connector-env=OTHER',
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
