/**
 * Plays a team's year: one step each week, under a steady load. After each week, every acked payload must be in
 * a table that drops repeats, whatever the team was told. An edit must send that table no payload twice.
 */
import { setTimeout } from "node:timers/promises";
import type * as Kit from "@conveyor/grpc/connector";
import { PostgresServer } from "../fixtures/servers/postgres.ts";
import { packageOf } from "../fixtures/releases/released_source.ts";
import { seededRandom } from "../fixtures/seeded_random.ts";
import { until } from "../fixtures/time/until.ts";
import { Books } from "./books.ts";
import { editedKinds, firstPipelines } from "./pipelines.ts";
import { Site } from "./site.ts";
import { editSteps, harmlessSteps, riskySteps } from "./steps.ts";
import { Team } from "./team.ts";
import { faultsOf } from "./verdict.ts";
import { exportedFile } from "../fixtures/package/exported_file.ts";

export interface Year {
  readonly seed: number;
  readonly routers: number;
  /** The names of steps. The steps of each round come in a random order. */
  readonly rounds: readonly (readonly string[])[];
  /** A commit that runs in place of this version. */
  readonly release?: string | undefined;
}

export interface Report {
  readonly step: string;
  readonly acked: number;
  readonly faults: readonly string[];
  readonly told: readonly string[];
}

const loadPauseMs = 100;
/** Longer than each wait within a step, whose error says more. */
const stallMs = 90_000;

/** Yields a report for each week. If a step fails or stands still, the year ends with that week. */
export async function* play(year: Year): AsyncGenerator<Report> {
  await using stack = new AsyncDisposableStack();
  const team = await setUp(year, stack);
  const steps = year.rounds.flatMap((round) => team.shuffled(round));
  // A release takes only one producer of fresh events at a time.
  const load = await startLoad(team, year.release ? 1 : 2, stack);
  const news = () => [...team.told.splice(0), ...team.site.news()];
  let isHarmless = true;
  for (const step of ["snapshot", ...steps]) {
    isHarmless &&= step in harmlessSteps;
    const { count } = team.books;
    try {
      const work = (harmlessSteps[step] ?? riskySteps[step]!)(team);
      await unlessStalled(Promise.race([work, load.failure]), team);
      await team.site.ready();
      const acked = team.books.acked.splice(0);
      await catchUp(team);
      const pipelines = await pipelinesAtEachRouter(team);
      const rows = await team.books.rows(), told = news();
      const repeated = step in editSteps
        ? await team.books.repeatedAfter(count)
        : [];
      const week = { isHarmless, acked, repeated, rows, told, pipelines };
      const faults = faultsOf(week);
      yield { step, acked: acked.length, faults, told };
    } catch (error) {
      yield { step, acked: 0, faults: [Deno.inspect(error)], told: news() };
      return;
    }
  }
}

/** Clients wait for ever, so a standstill needs a limit. */
async function unlessStalled(
  work: Promise<unknown>,
  team: Team,
): Promise<void> {
  let hasEnded = false;
  await Promise.all([
    work.finally(() => hasEnded = true),
    until(() => hasEnded, { progress: () => team.told.length, stallMs }),
  ]);
}

async function setUp(year: Year, stack: AsyncDisposableStack): Promise<Team> {
  const home = year.release && await packageOf(year.release);
  const root = home ?? `${import.meta.dirname}/../../`;
  const library = await import(`${root}mod.ts`);
  const kit: typeof Kit = await import(exportedFile(root, "./connector"));
  const books = new Books(stack.use(await PostgresServer.start()));
  await books.open();
  const store = await kit.serveSink(
    ({ id, json }) => books.insert(id!.idempotencyKey.toHex(), json.payload),
    { address: "127.0.0.1:0", signals: false },
  );
  const storeUrl = stack.use(store).url;
  const site = stack.use(new Site(year.routers, { home }));
  const random = seededRandom(year.seed);
  const team = new Team({ site, books, random, library, home, storeUrl });
  await Deno.writeTextFile(`${site.folder}/lines.jsonl`, "");
  await site.start();
  await team.apply(...firstPipelines(books));
  return team;
}

/** Producers of fresh events, the application and the senders of webhooks work all year. */
async function startLoad(
  team: Team,
  shopCount: number,
  stack: AsyncDisposableStack,
): Promise<{ readonly failure: Promise<unknown> }> {
  const shops = await Array.fromAsync(
    { length: shopCount },
    () => team.deploy("fresh"),
  );
  const tasks = [
    ...shops.map((shop) => stack.use(shop).producer)
      .map((producer) => () => producer.sell(3)),
    ...team.site.hooks.map((address) => () => team.post(address)),
    () => team.write(),
  ];
  const failure = Promise.all(tasks.map(async (task) => {
    for (; !stack.disposed; await setTimeout(loadPauseMs)) await task();
  }));
  return { failure };
}

/** Each source keeps its order. So once its next payload has arrived, no earlier payload is still in flight. */
async function catchUp(team: Team): Promise<void> {
  const { books, site } = team, latest = await team.write();
  await until(async () => {
    await site.ready();
    const rows = await books.rows();
    await team.acceptGaps();
    return latest.every((payload) => rows.has(payload));
  }, 200);
  for (const address of site.hooks) await until(() => team.post(address));
  await until(() => books.acked.some((it) => it.startsWith("fresh")));
}

function pipelinesAtEachRouter(team: Team): Promise<string[]> {
  return Promise.all(team.site.urls.map(async (url) => {
    const names = editedKinds.map((kind) => team.namesOf(kind, [url]));
    return JSON.stringify(await Promise.all(names));
  }));
}
