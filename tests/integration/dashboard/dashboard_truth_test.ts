/**
 * Goal: the page calls nothing healthy that is broken or unknown, and reports no records that nobody has pushed.
 * Method: chromium opens one of three routers. Sinks fail, pipelines pause, a token is revoked, and the other
 * two routers and a sink are killed.
 */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { AdminClient, SourceClient } from "@conveyor/grpc";
import { Code, ConveyorError, serveSink } from "@conveyor/grpc/connector";
import type { Page } from "playwright-core";
import {
  newToken,
  tokenLine,
} from "../../../lib/core/net/access/tokens_file.ts";
import { ctl } from "../../fixtures/process/ctl.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { ServerProcess } from "../../fixtures/process/server_process.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  browserMissing,
  click,
  launchBrowser,
  openPage,
  shows,
} from "../../fixtures/routers/browser.ts";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";
import { numbers } from "../../fixtures/routers/router_setup.ts";
import { registered } from "../../fixtures/services/registered.ts";
import { until } from "../../fixtures/time/until.ts";

const tokens = { node: newToken(), all: newToken(), team: newToken() };
const login = { bearerToken: tokens.all };
const sources = { archive: "orders", billing: "orders", visits: "clicks" };

/** The routers, with a sink for each pipeline. */
class Site implements AsyncDisposable {
  readonly errors = new Map<string, Code>();
  readonly written = new Map<string, number>();
  readonly stack = new AsyncDisposableStack();
  cluster!: RouterCluster;
  admin!: AdminClient;
  /** A registered sink in its own process. */
  spare!: ServerProcess;
  readonly #sources = new Map<string, SourceClient>();
  #next = 1;

  async start(folder: string): Promise<void> {
    const lines = [
      tokenLine(tokens.node, { role: "node", name: "node" }),
      tokenLine(tokens.all, { role: "operator", name: "all" }),
      tokenLine(tokens.team, { role: "viewer", name: "a", only: "archive" }),
    ];
    await Deno.writeTextFile(`${folder}/tokens`, lines.join(""));
    await Deno.writeTextFile(`${folder}/node`, tokens.node);
    const deno = ["--allow-net=127.0.0.1", "-E", "-R", "-W"];
    const { urls } = this.cluster = this.stack.use(
      await RouterCluster.start(3, { deno }, [
        ...["--http-addr", "127.0.0.1:0"],
        ...["--tokens-file", `${folder}/tokens`],
        ...["--node-token-file", `${folder}/node`],
      ]),
    );
    this.admin = this.stack.use(await AdminClient.connect(urls, login));
    for (const [id, source] of Object.entries(sources)) {
      const options = registered(urls, id);
      const register = { ...options.register!, connect: login };
      const sink = await serveSink(() => {
        const code = this.errors.get(id);
        if (code) throw new ConveyorError(code, "Not now");
        this.written.set(id, (this.written.get(id) ?? 0) + 1);
      }, { ...options, register });
      this.stack.use(sink);
      await this.admin.apply({
        id,
        enabled: true,
        stages: [{ id: "in", source }, { id: "out", sink: id }],
        edges: ["in -> out"],
      });
    }
    this.spare = this.stack.use(
      new ServerProcess(
        [urls[0]!, "spare", "127.0.0.1:0", `${folder}/spare`, tokens.all],
        { deno, script: "tests/fixtures/services/file_sink.ts" },
      ),
    );
    await this.spare.line("ready");
    for (const id of ["orders", "clicks"]) {
      const source = await SourceClient.connect(urls[1]!, id, login);
      this.#sources.set(id, this.stack.use(source));
    }
  }

  /** Pushes to router 2. */
  push(source: string, count: number): Promise<unknown> {
    const records = numbers(count, this.#next);
    this.#next += count;
    return this.#sources.get(source)!.pushAll(records);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stack.disposeAsync();
  }
}

testOrSkip(
  browserMissing,
  "The dashboard shows held, paused, failing and unknown things as they are",
  () =>
    inFolder(async (folder) => {
      await using site = new Site();
      await site.start(folder);
      await using browser = await launchBrowser();
      const url = await site.cluster.nodes[0]!.dashboard();
      const logIn = async (token: string) => {
        const opened = await openPage(browser, url);
        await opened.page.getByLabel("Token").fill(token);
        await opened.page.keyboard.press("Enter");
        await shows(opened.page, "h1", "Pipelines");
        return opened;
      };
      const { page, faults } = await logIn(tokens.all);
      await seesRates(page, site);
      await seesPause(page, site);
      const team = await logIn(tokens.team);
      await seesHeldPipeline(page, team.page, site);
      await seesTypo(page, team.page, `${folder}/tokens`);
      await team.page.close();
      await seesUnknown(page, site);
      assertEquals([...faults, ...team.faults], []);
    }),
);

function open(page: Page, hash: string): Promise<unknown> {
  return page.goto(new URL(hash, page.url()).href);
}

/** Pushes on a fixed beat until the page shows the rate. */
async function showsRate(
  page: Page,
  push: () => Promise<unknown>,
  beatMs: number,
  rate: RegExp,
): Promise<void> {
  const beat = setInterval(() => push().catch(() => {}), beatMs);
  await shows(page, ".plot.rate strong", rate)
    .finally(() => clearInterval(beat));
}

async function seesRates(page: Page, site: Site): Promise<void> {
  await showsRate(page, () => site.push("orders", 2), 100, /^(19|2[01])\b/);
  await open(page, "#view=pipeline&pipeline=visits");
  await showsRate(page, () => site.push("clicks", 1), 5_000, /^0\.2\/s/);
  await shows(page, ".badge", "flowing");
}

async function seesHeldPipeline(page: Page, team: Page, site: Site) {
  site.errors.set("billing", Code.Unavailable);
  const pushed = site.push("orders", 150_000);
  await open(page, "#view=pipeline&pipeline=archive");
  await shows(page, ".bar", /in trouble\s*held up/);
  await shows(page, ".banner.bad li", /held up.*conveyor problems billing/);
  await shows(team, ".banner.bad li", "held up by another pipeline");
  assert(!(await team.innerText("body")).includes("billing"));
  const run = (...words: string[]) =>
    ctl([
      ...[...words, "--router", site.cluster.urls[0]!],
      ...["--bearer-token", tokens.all],
    ]);
  const check = await run("status", "archive", "--check");
  assertEquals(check.code, 1);
  assertStringIncludes(check.stderr, "source_held");
  assertStringIncludes((await run("problems", "billing")).stdout, "Not now");

  await page.keyboard.press("3");
  await shows(page, "tr", /^billing.*in trouble Not now/);
  await shows(page, "tr", /^archive.*healthy/);
  site.errors.clear();
  await pushed;
  await shows(page, "tr", /^billing.*healthy/);
  await shows(page, ".banner.good", "No open problems");
}

async function seesTypo(page: Page, team: Page, file: string): Promise<void> {
  const text = await Deno.readTextFile(file);
  const revoked = text.replace(/^viewer:.*\n/m, "");
  await Deno.writeTextFile(file, `${revoked}veiwer x\n`);
  await shows(team, ".notice", "Your login has ended");
  assert(!(await team.innerText("body")).includes("archive"));
  await shows(page, ".banner.warn li", /line 3.*Correct the line/s);
  await Deno.writeTextFile(file, revoked);
  await shows(page, ".banner.good", "No open problems");
}

async function seesPause(page: Page, site: Site): Promise<void> {
  await open(page, "#view=pipeline&pipeline=visits");
  await site.push("clicks", 20_000);
  let question = "";
  page.once("dialog", (dialog) => {
    question = dialog.message();
    return dialog.accept();
  });
  await click(page, "Pause");
  await shows(page, ".badge", "paused");
  assertStringIncludes(question, "rejected");
  const written = site.written.get("visits")!.toLocaleString("en");
  await shows(page, ".bar", `${written} written`);

  const pushed = site.push("clicks", 1).catch(() => {});
  await shows(page, ".badge", /\d+ records? rejected/);
  await shows(page, ".banner.warn li", "paused, so it rejects");
  // A point of the plot is a mean, so the push must first lie in the past.
  await until(async () => (await plotOf(page)).endsWith("__"));
  const before = await plotOf(page);
  await click(page, "Resume");
  const rates = new Set<string>();
  await until(async () => {
    rates.add(await page.innerText(".plot.rate strong"));
    return await page.locator(".badge", { hasText: "idle" }).count() > 0;
  });
  assert([...rates].every((it) => parseFloat(it) < 2), [...rates].join());
  await pushed;
  await until(async () => (await plotOf(page)).length > before.length + 1);
  assertEquals(
    (await plotOf(page)).replace(/_+$/, ""),
    before.replace(/_+$/, ""),
  );
}

/** The points that the plot of the rate draws: "^" for one above 1 % of the peak, and "_" for the others. */
async function plotOf(page: Page): Promise<string> {
  const path = await page.getAttribute(".plot.rate path.line", "d");
  return [...path!.matchAll(/,([\d.]+)/g)]
    .map(([, y]) => Number(y) < 99 ? "^" : "_").join("");
}

async function seesUnknown(page: Page, site: Site): Promise<void> {
  site.errors.set("visits", Code.InvalidArgument);
  await site.push("clicks", 5);
  await page.keyboard.press("2");
  await shows(page, "h2", "5 records");
  await page.route(
    "**/api/letters*",
    (route) => route.fulfill({ status: 403 }),
  );
  await page.reload();
  await shows(page, ".empty", "The number of dead letters is unknown");
  await page.unrouteAll();
  await page.reload();
  await shows(page, "h2", "5 records");

  await site.cluster.nodes[1]!.kill();
  await shows(page, ".empty", "The number of dead letters is unknown");
  await shows(page, "nav .badge", "?");
  await open(page, "#view=pipeline&pipeline=visits");
  await shows(page, "td[data-head='Dead letters']", "unknown");

  await page.keyboard.press("4");
  const { host } = new URL(site.cluster.urls[1]!);
  await shows(page, "tr", `Router 2–no report${host}`);

  await page.keyboard.press("3");
  await shows(page, "tr", /^spare.*healthy/);
  await site.cluster.nodes[2]!.kill();
  await site.spare[Symbol.asyncDispose]();
  await shows(page, "tr", /^spare.*unknown/);
  await shows(page, "tr", /^archive.*unknown/);
  assertEquals(await page.locator("tr .badge.good").count(), 0);
}
