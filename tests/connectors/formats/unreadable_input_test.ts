/** What becomes of a line that a source cannot read: in a router, in `run`, and in `push`. */
import { assertEquals, assertMatch } from "@std/assert";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { natsMissing, NatsServer } from "../servers/nats.ts";

const people = "id,name\n1,Ann\n2\n3,Eva\n";
const [ann, eva] = ["Ann", "Eva"];
const names = "export default (r) => ({ text: r.json.name })";
const mending = `export default (r) =>
  ({ text: r.recordType === "conveyor.unreadable" ? "line" + r.metadata.line : r.json.name })`;

function pipeline(code: string, more: object = {}): string {
  return JSON.stringify({
    id: "p",
    enabled: true,
    stages: [
      { id: "read", connector: { file: { path: "in/*.csv" } } },
      { id: "name", function: code },
      { id: "out", connector: "log" },
    ],
    edges: ["read -> name -> out"],
    ...more,
  });
}

async function routerWith(text: string): Promise<HostedRouter> {
  const router = await HostedRouter.start();
  await Deno.mkdir(`${router.folder}/in`);
  await Deno.writeTextFile(`${router.folder}/in/a.csv`, text);
  return router;
}

function untilLetters(router: HostedRouter, count: bigint): Promise<unknown> {
  return until(async () =>
    router.logged.includes(eva) &&
    (await router.stage("p", "read"))?.recordsDeadLettered === count
  );
}

Deno.test("a replayed unreadable line stays a dead letter until a function asks for it", async () => {
  await using router = await routerWith(people);
  await router.apply(pipeline(names));
  await untilLetters(router, 1n);
  const replay = async () =>
    (await router.ctl("letters", "replay", "--all")).stdout;
  assertMatch(await replay(), /a.csv": line 3 has only.*\n0 settled, 1 kept/);
  await router.apply(pipeline(mending));
  assertMatch(await replay(), /1 settled, 0 kept/);
  await until(() => router.logged.length === 3);
  assertEquals(router.logged, [ann, eva, "line3"]);
});

Deno.test("the cursor waits at an unreadable line whose dead letter has no room", async () => {
  await using router = await routerWith(people.replace("2\n", "2\n4\n"));
  await router.apply(pipeline(names, { dead_letter: { max_records: 1 } }));
  const isFull = async () =>
    /Cannot store another/.test((await router.ctl("status", "p")).stdout);
  await until(isFull);
  await router.restart();
  await until(isFull);
  // Line 3 comes again if the router was killed before it had stored a cursor.
  await until(async () => {
    const { stdout } = await router.ctl("letters", "list");
    if (stdout.includes("line 3")) {
      await router.ctl("letters", "discard", "--all");
    }
    return stdout.includes("line 4");
  });
});

testOrSkip(
  natsMissing,
  "an unreadable line enters a buffer only if a stage behind it asks for it",
  async () => {
    await using nats = await NatsServer.start();
    await using router = await routerWith(people);
    const buffer = { jetstream: { servers: [nats.address], stream: "lines" } };
    await router.apply(pipeline(names, { buffer }));
    await untilLetters(router, 1n);
    await router.apply(pipeline(mending, { buffer }));
    await router.ctl("letters", "replay", "--all");
    await until(() => router.logged.includes("line3"));
  },
);

Deno.test("run and push read on after an unreadable line, as the file source does", async () => {
  await using router = await routerWith("");
  await Deno.writeTextFile(`${router.folder}/b.csv`, people);
  await router.apply(pipeline(names));
  const run = await router.ctl("run", "pipeline.yaml", "--input", "b.csv");
  assertEquals([run.code, run.stdout.match(/Ann|Eva/g)], [64, [ann, eva]]);
  assertMatch(run.stderr, /Line 3 failed at "read": Cannot read "b.csv"/);

  const push = await router.ctl(
    "push",
    "p/read",
    "-f",
    "b.csv",
    "--partition",
    "7",
  );
  assertEquals([push.code, push.stdout], [64, "3 records settled\n"]);
  assertMatch(push.stderr, /"b.csv": line 3 has only.*letters list/);
  await untilLetters(router, 1n);
  assertEquals(router.logged, [ann, eva]);
});
