/**
 * Goal: a search sees all that a dead letter stores, a discard takes no more than was chosen, and a sink for dead
 * letters gets nothing from before a mask. Method: a router in this process, the command, the library and raw calls.
 */
import {
  assert,
  assertEquals,
  assertMatch,
  assertRejects,
  assertStringIncludes,
} from "@std/assert";
import { TailClient } from "../../../clients/tail_client.ts";
import { RouterChannel } from "../../../clients/router_channel.ts";
import { lettersService } from "../../../proto/services.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { card, maskedShop } from "../../fixtures/routers/masked_shop.ts";
import { until } from "../../fixtures/time/until.ts";

Deno.test("--search and --where find a customer in all that is stored, and erase only her", async () => {
  await using shop = await maskedShop();
  await shop.source.push([
    { text: `{"id":0,"card":"${card}"}` },
    { text: String.raw`{"id":1,"name":"M\u00fcller"}` },
    { text: String.raw`{"id":2,"body":"{\"to\":\"M\\u00dcLLER\\/x\"}"}` },
    { json: { id: 3 }, metadata: { user: "Mu\u0308ller" } },
    { json: { id: 4 }, key: "müller" },
    { json: { id: 5, name: "Miller" } },
  ]);
  const ids = async (...filter: string[]) =>
    JSON.parse(await shop.run("letters", "list", "-o", "json", ...filter))
      .map(({ record }) => JSON.parse(record.payload_text).id).sort();
  assertEquals(await ids("--search", "müller"), [1, 2, 3, 4]);
  assertEquals(await ids("--search", card), [0]);
  assertEquals(await ids("--where", `record.json.card == "${card}"`), [0]);
  assertEquals(await ids("--where", 'record.json.card == "4242"'), [0]);
  assertEquals(
    await ids("--where", "record.json.id > 2", "--search", "ller"),
    [3, 4, 5],
  );
  assertStringIncludes(
    await shop.run("letters", "get", "--where", "record.json.id == 0"),
    card,
  );
  const several = await shop.attempt("letters", "get", "--search", "ller");
  assertMatch(several.stderr, /several dead letters match/);
  assertMatch(await shop.run("letters", "--search", "müller"), / 4\n/);

  const failing = await shop.attempt(
    "letters",
    "--where",
    "record.json.name > 1",
  );
  assertMatch(failing.stderr, /^Warning: 2 dead letters are left out/);
  const wrong = await shop.attempt("letters", "--where", "record.nope");
  assertMatch(wrong.stderr, /"where": must be a CEL expression/);

  await shop.run("letters", "discard", "--search", "müller", "--yes");
  assertEquals(await ids(), [0, 5]);
  shop.ledger.error = undefined;
  await shop.run("letters", "replay", "--search", "miller");
  assertEquals([shop.ledger.got, await ids()], [[5], [0]]);
});

Deno.test("a search pages, counts, replays and discards more dead letters than a filter has ids", async () => {
  await using shop = await maskedShop();
  const { letters } = shop;
  for (let first = 0; first < 2_500; first += 500) {
    await letters.keep(Array.from({ length: 500 }, (_, at) => ({
      pipelineId: "shop",
      stageId: "book",
      record: {
        id: { sourceId: "shop", sequenceNumber: BigInt(first + at) },
        json: { id: first + at },
      },
    })));
  }
  const where = "record.json.id >= 1300";
  assertEquals((await letters.stats({ where })).counts[0].count, 1_200n);
  const all = await Array.fromAsync(letters.list({ where }));
  const page = { pageSize: 3, pageToken: all[1_099].deadLetterId };
  assertEquals(
    (await Array.fromAsync(letters.list({ where }, page)))
      .map(({ record }) => record.json.id),
    [2_400, 2_401, 2_402],
  );
  shop.ledger.error = undefined;
  await Array.fromAsync(letters.replay({ where }));
  assertEquals(shop.ledger.got, all.map(({ record }) => record.json.id));
  const early = { where: "record.json.id < 1100" };
  assertEquals(await letters.discard(early, { yes: true }), 1_100n);
  assertEquals(await shop.count(), 200);
});

Deno.test("an empty list of ids, or an empty text, never means all", async () => {
  await using shop = await maskedShop();
  const { letters } = shop;
  await shop.push(3);
  for (const filter of [["--pipeline", "shop"], ["--all"]]) {
    const { code, stderr } = await shop.attempt(
      "letters",
      "discard",
      ...filter,
    );
    assertEquals(code, 64);
    assertMatch(stderr, /delete 3 dead letters for good; confirm with --yes/);
  }
  for (const flag of ["--search", "--where", "--pipeline"]) {
    const words = ["letters", "discard", "--stage", "book", flag, "", "--yes"];
    assertEquals((await shop.attempt(...words)).code, 64);
  }
  const pipelineId = "shop", yes = { yes: true };
  const none = { pipelineId, deadLetterIds: [] };
  assertEquals(await letters.discard(none, yes), 0n);
  assertEquals(await Array.fromAsync(letters.replay(none)), []);
  assertEquals(await Array.fromAsync(letters.list(none)), []);
  await assertRejects(
    () => letters.discard({ pipelineId }),
    Error,
    "selects 3",
  );
  for (
    const unset of [
      { search: "" },
      { search: undefined },
      { deadLetterIds: undefined },
    ]
  ) await assertRejects(() => letters.discard({ pipelineId, ...unset }, yes));

  const channel = await RouterChannel.connect(shop.setup.url);
  shop.setup.own({ [Symbol.asyncDispose]: () => channel.close() });
  await assertRejects(
    () => channel.unary(lettersService.methods.discard, { filter: none }),
    Error,
    "selects 3",
  );
  assertEquals(await shop.count(), 3);
  const [{ deadLetterId }] = await Array.fromAsync(letters.list());
  await shop.run("letters", "discard", deadLetterId);
  assertEquals(await shop.count(), 2);
});

Deno.test("a connector for dead letters gets the record from before a mask only by its option", async () => {
  const messages: string[] = [];
  await using channel = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    async (request) => {
      messages.push(await request.text());
      return new Response();
    },
  );
  const connector = { http: { url: `http://127.0.0.1:${channel.addr.port}` } };
  for (const option of [{}, { include_source_record: true }]) {
    await using shop = await maskedShop({
      dead_letter: { connector, ...option },
    });
    await shop.source.push({ json: { card } });
  }
  const [masked, whole] = messages.map((each) => JSON.parse(each));
  assertEquals(masked.record.payload_text, '{"card":"4242"}');
  assert(!("source_record" in masked), messages[0]);
  assertStringIncludes(atob(whole.source_record.payload), card);
});

Deno.test("tail --where finds one record among more than it samples", async () => {
  await using shop = await maskedShop();
  shop.ledger.error = undefined;
  await using tails = await TailClient.connect(shop.setup.url);
  const where = "record.json.id == 900";
  const request = { pipelineId: "shop", stageId: "in", recordsPerSecond: 1 };
  let pushed;
  for await (const { records, skipped } of tails.tail({ ...request, where })) {
    pushed ??= shop.push(1_000);
    assertEquals(skipped, 0n);
    if (records.length === 0) continue;
    assertMatch(new TextDecoder().decode(records[0].record.payload), /:900,/);
    break;
  }
  await pushed;
  const wrong = await shop.attempt("tail", "in", "--where", "record.nope");
  assertMatch(wrong.stderr, /"where": must be a CEL expression/);
});

Deno.test("a discard says until when a buffer can still have the record", async () => {
  await using shop = await maskedShop({ buffer: { disk: { keep: "7d" } } });
  await shop.push(1);
  await until(async () => await shop.count() === 1);
  const said = await shop.run("letters", "discard", "--search", "c0@", "--yes");
  const [, time] = /pipeline "shop" .* until about (.*)/.exec(said)!;
  assertEquals(Math.round((Date.parse(time) - Date.now()) / 3_600_000), 7 * 24);
});

Deno.test("the filters work on the data directory of once, whose replay needs --force", async () => {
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
