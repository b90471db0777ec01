/**
 * Goal: the changelog's steps for dead letters work, and a router of the last release takes no more than was chosen.
 * Method: the commands of the manual of 0.1.3, and such a router. `letter_search_test.ts` and `replay_jobs_test.ts`
 * have the steps `include_source_record` and `letters cancel`.
 */
import { assertEquals, assertMatch } from "@std/assert";
import { DeadLetterClient } from "@conveyor/grpc";
import { ctl } from "../../fixtures/process/ctl.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import {
  lastRelease,
  packageOf,
  releaseMissing,
} from "../../fixtures/releases/released_source.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { maskedShop } from "../../fixtures/routers/masked_shop.ts";

Deno.test("a discard by a filter gets --yes", async () => {
  await using shop = await maskedShop();
  await shop.push(2);
  const words = "letters discard --error-code INVALID_ARGUMENT".split(" ");
  assertEquals([(await shop.attempt(...words)).code, await shop.count()], [
    64,
    2,
  ]);
  await shop.run(...words, "--yes");
  assertEquals(await shop.count(), 0);
});

Deno.test("a replay of a file into a table with a key gets --force", async () => {
  using folder = new OnceFolder();
  folder.write("a.csv", "id,n\n1,2\n2,many\n");
  const copy = "copy a.csv a.db --key id --types 'n: integer'";
  const { stderr } = await folder.shell(copy);
  const [, file] = /--replay (\S+)\. .* add --force/.exec(stderr)!;
  folder.edit(file, /many/g, "9");
  const table = async () =>
    (await folder.shell("copy a.db - --table a --format csv")).stdout;
  assertMatch(
    (await folder.shell(`${copy} --replay ${file}`)).stderr,
    /add --force/,
  );
  assertEquals(await table(), "id,n\n1,2\n");
  await folder.shell(`${copy} --replay ${file} --force`);
  assertEquals(await table(), "id,n\n1,2\n2,9\n");
});

Deno.test("the filters work on the data directory of once, whose replay gets --force", async () => {
  using folder = new OnceFolder();
  const types = { n: "integer" };
  const table = {
    table: "a",
    create: true,
    key: ["id"],
    on_conflict: "update",
  };
  folder.write("a.csv", "id,n\n1,ada\n2,bob\n3,bea\n").pipeline({
    read: { connector: { file: { path: "a.csv", types } } },
    save: { connector: { sqlite: { path: "a.db", ...table } } },
  });
  const run = (line: string) => folder.shell(`${line} --data-dir state`);
  const first = await run("once p.yaml");
  await run("letters export bob.jsonl --search BOB");
  assertEquals(folder.lines("bob.jsonl").length, 1);
  assertMatch((await run("letters replay --all")).stderr, /add --force/);
  assertMatch(
    (await run("letters discard --search bob --yes")).stdout,
    /^1 dead/,
  );
  const { stdout } = await folder.follow(
    first,
    "replay them, even over newer data",
    1,
  );
  assertMatch(stdout, /^0 settled, 2 kept/m);
});

Deno.test(
  "a router of the last release deletes and replays nothing for a search",
  {
    ignore: await releaseMissing(lastRelease) !== undefined,
    sanitizeOps: false,
    sanitizeResources: false,
  },
  async () => {
    await using old = await HostedRouter.start({
      package: await packageOf(lastRelease),
    });
    await using letters = await DeadLetterClient.connect(old.url);
    await letters.keep([1, 2].map((id) => ({
      pipelineId: "p",
      stageId: "s",
      record: { json: { id } },
    })));
    const run = (...words: string[]) =>
      ctl(["letters", ...words, "--pipeline", "p", "--router", old.url]);
    for (
      const filter of [["--where", "record.json.id == 1"], ["--search", "x"]]
    ) {
      for (const verb of [["list"], ["discard", "--yes"], ["replay"]]) {
        const { stdout, stderr } = await run(...verb, ...filter);
        assertEquals(stdout, "");
        assertMatch(stderr, /Upgrade it/);
      }
    }
    assertEquals((await run("discard")).code, 64);
    assertEquals([(await letters.stats()).count, await letters.replays()], [
      2n,
      [],
    ]);
    assertMatch((await run("discard", "--yes")).stdout, /^2 dead letters/);
  },
);
