/** What becomes of a line that a source cannot read: in a router, in `run`, and in `push`. */
import { assertEquals, assertMatch } from "@std/assert";
import { until } from "../../fixtures/time/until.ts";
import {
  ann,
  eva,
  mending,
  names,
  people,
  pipeline,
  routerWith,
  untilLetters,
} from "./unreadable_input.ts";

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
      await router.ctl("letters", "discard", "--all", "--yes");
    }
    return stdout.includes("line 4");
  });
});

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
  );
  assertEquals([push.code, push.stdout], [64, "3 records settled\n"]);
  assertMatch(push.stderr, /"b.csv": line 3 has only.*letters list/);
  await untilLetters(router, 1n);
  assertEquals(router.logged, [ann, eva]);
});
