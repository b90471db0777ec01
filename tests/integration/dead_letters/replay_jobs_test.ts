/**
 * Goal: a replay outlives its caller, counts each dead letter once, keeps the first error, and overwrites nothing
 * without a confirmation. Method: a router in this process, and a sink that waits until the test lets it go on.
 */
import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { Code, ConveyorError, RouterServer } from "@conveyor/grpc";
import { configureLog } from "../../../lib/base/log.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { ownerHeaders } from "../../fixtures/routers/dashboard_login.ts";
import { maskedShop } from "../../fixtures/routers/masked_shop.ts";
import { until } from "../../fixtures/time/until.ts";

type Shop = Awaited<ReturnType<typeof maskedShop>>;

/** The audit's lines about replays, without their ids and callers. */
function auditOfReplays() {
  const lines: string[] = [];
  configureLog({
    write: (line) => {
      const [, found] =
        /action=(letters replay.*?) (pipeline|search)=/.exec(line) ?? [];
      if (found) lines.push(found);
    },
  });
  return { lines, [Symbol.dispose]: () => void configureLog() };
}

/** Mends the ledger, and returns the function that lets its calls end. */
function holdLedger({ ledger }: Shop): () => void {
  const { promise, resolve } = Promise.withResolvers<void>();
  Object.assign(ledger, { error: undefined, open: promise });
  return resolve;
}

/** Starts a replay, and leaves it when `count` dead letters are in flight. */
async function startAndLeave({ letters }: Shop, count: number, filter = {}) {
  const left = new AbortController();
  const results = Array.fromAsync(
    letters.replay({ pipelineId: "shop", ...filter }, { signal: left.signal }),
  ).catch(() => {});
  await until(async () => (await letters.stats()).inUse === BigInt(count));
  left.abort();
  await results;
}

async function countsOf({ letters }: Shop) {
  return (await letters.replays()).map((job) => [
    ...[job.settled, job.failed, job.inUse, job.open].map(Number),
    job.ended ? "ended" : "runs",
  ]);
}

/** More than one call of a job takes. */
async function keepMany({ letters }: Shop): Promise<void> {
  for (let first = 0; first < 1_200; first += 400) {
    await letters.keep(Array.from({ length: 400 }, (_, at) => ({
      pipelineId: "shop",
      stageId: "book",
      record: {
        id: { sourceId: "shop", sequenceNumber: BigInt(first + at) },
        json: { id: first + at },
      },
    })));
  }
}

Deno.test("a second replay of 120 waiting dead letters reports no failure, and the audit counts 120", async () => {
  await using shop = await maskedShop();
  await shop.push(120);
  using audit = auditOfReplays();
  const release = holdLedger(shop);
  await startAndLeave(shop, 120);
  const second = await shop.attempt("letters", "replay", "--pipeline", "shop");
  assertMatch(second.stdout, /\n0 settled, 0 kept, 120 in another replay\n$/);
  assertEquals(await countsOf(shop), [
    [0, 0, 0, 120, "runs"],
    [0, 0, 120, 0, "ended"],
  ]);
  assertMatch(await shop.run("letters", "replays"), /shop .* 0 +0 +0 +120 /);
  const erasure = await shop.attempt(
    "letters",
    "discard",
    "--search",
    "c7@",
    "--yes",
  );
  assertEquals(erasure.code, 1);
  assertMatch(erasure.stderr, /^1 dead letters are kept, because a replay/);

  release();
  await until(async () => (await countsOf(shop))[0].at(-1) === "ended");
  assertEquals((await countsOf(shop))[0], [120, 0, 0, 0, "ended"]);
  assertEquals([shop.ledger.got.length, await shop.count()], [120, 0]);
  assertEquals(audit.lines, [
    "letters replay start letters=120",
    "letters replay start letters=120",
    "letters replay settled=0 failed=0 inUse=120",
    "letters replay settled=120 failed=0",
  ]);
});

Deno.test("a replay starts the rest after its caller has left, but not after a cancellation", async () => {
  for (const isCancelled of [false, true]) {
    await using shop = await maskedShop();
    await keepMany(shop);
    const release = holdLedger(shop);
    await startAndLeave(shop, 1_000, { search: "id" });
    const [{ replayId }] = await shop.letters.replays();
    if (isCancelled) await shop.run("letters", "cancel", replayId);
    release();
    await until(async () => (await countsOf(shop))[0].at(-1) === "ended");
    const open = isCancelled ? 200 : 0;
    assertEquals(await countsOf(shop), [[1_200 - open, 0, 0, open, "ended"]]);
    assertEquals(
      [shop.ledger.got.length, await shop.count()],
      [1_200 - open, open],
    );
  }
});

Deno.test("the dashboard shows that five replays wait while their sink is down, and then their end", async () => {
  await using shop = await maskedShop();
  await shop.push(5, { key: "a" });
  await shop.setup.router.close();
  const { dataDir } = shop.setup;
  await using router = new RouterServer({
    grpcAddr: "127.0.0.1:0",
    httpAddr: "127.0.0.1:0",
    dataDir,
  });
  const origin = `http://${(await router.start()).http}`;
  const headers = { ...await ownerHeaders(router.url), origin };
  const ask = (path: string, method = "GET") =>
    fetch(`${origin}/api/${path}`, { method, headers });
  const question = await ask("replay?pipeline=shop", "POST");
  assertEquals(question.status, 409);
  assertMatch(await question.text(), /^The stage "book" .* a newer one\.\n$/);

  shop.ledger.error = new ConveyorError(Code.Unavailable, "down");
  using audit = auditOfReplays();
  const answer = ask("replay?pipeline=shop&force=true", "POST");
  const progress = async () => {
    const { replays: [job] } = await (await ask("replays")).json();
    return job && `${job.settled} ${job.failed} ${job.open} ${!!job.endMs}`;
  };
  await until(async () => await progress() === "0 0 5 false");
  await until(async () =>
    (await (await ask("letters")).json()).letters.every((it) => it.isInUse)
  );
  shop.ledger.error = undefined;
  await (await answer).json();
  await until(async () => await progress() === "5 0 0 true");
  assertEquals(shop.ledger.got, [0, 1, 2, 3, 4]);
  assertEquals(audit.lines.at(-1), "letters replay settled=5 failed=0");
});

Deno.test("a replay of keyed records into a service needs --force, unless its stage replaces nothing", async () => {
  await using shop = await maskedShop();
  await shop.push(1, { key: "a" });
  shop.ledger.error = undefined;
  const { code, stderr } = await shop.attempt("letters", "replay", "--all");
  assertMatch(stderr, /stage "book" .* overwrite a newer one.* add --force/);
  await assertRejects(() =>
    Array.fromAsync(shop.letters.replay({ search: "c0" }, { fromSource: true }))
  );
  assertEquals([code, shop.ledger.got], [78, []]);
  await shop.run("letters", "replay", "--all", "--force");
  assertEquals(shop.ledger.got, [0]);

  await using log = await maskedShop({}, { replaces_by: ["nothing"] });
  await log.push(1, { key: "a" });
  log.ledger.error = undefined;
  await log.run("letters", "replay", "--all");
  assertEquals(log.ledger.got, [0]);
});

Deno.test("the first error stays through an outage, and through another refusal", async () => {
  await using shop = await maskedShop({}, { on_unavailable: "dead_letter" });
  await shop.push(1);
  const after = async (error: Error) => {
    shop.ledger.error = error;
    const [result] = await Array.fromAsync(
      shop.letters.replay({ search: "no total" }),
    );
    const [letter] = await Array.fromAsync(shop.letters.list());
    return [result.errorMessage, letter.errorMessage, letter.firstError].join(
      "|",
    );
  };
  const down = new ConveyorError(Code.Unavailable, "down");
  const noPrice = new ConveyorError(Code.InvalidArgument, "no price");
  assertMatch(await after(down), /down\|no total\|$/);
  assertMatch(
    await after(new Error("bug")),
    /bug\|.*bug\|INVALID_ARGUMENT: no total$/,
  );
  assertMatch(await after(noPrice), /\|no price\|INVALID_ARGUMENT: no total$/);
  assertMatch(await after(down), /\|no price\|INVALID_ARGUMENT: no total$/);
});

Deno.test("the refusal of a replay at a removed stage names --from-source, which works", async () => {
  await using shop = await maskedShop();
  await shop.push(1);
  shop.ledger.error = undefined;
  await shop.apply("ledger");
  const { stdout } = await shop.attempt("letters", "replay", "--all");
  assertMatch(stdout, /no stage "book" any more.*--from-source/);
  await shop.run("letters", "replay", "--all", "--from-source");
  assertEquals(shop.ledger.got, [0]);
});

Deno.test("a replay of a file into a table with a key needs --force", async () => {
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

Deno.test("a long replay stays listed after its end, whatever has ended meanwhile", async () => {
  await using shop = await maskedShop();
  await shop.push(3);
  const release = holdLedger(shop);
  await startAndLeave(shop, 3);
  for (let n = 0; n < 25; n++) {
    await Array.fromAsync(shop.letters.replay({ pipelineId: "shop" }));
  }
  release();
  await until(async () =>
    (await countsOf(shop)).every((job) => job.at(-1) === "ended")
  );
  const jobs = await countsOf(shop);
  assertEquals([jobs.length, jobs[0]], [20, [3, 0, 0, 0, "ended"]]);
});
