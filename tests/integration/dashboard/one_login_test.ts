/** Goal: a browser has one login, and each step that the page advises works. Method: chromium, and routers on one host. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { RouterServer } from "@conveyor/grpc";
import { request } from "node:http";
import { text } from "node:stream/consumers";
import type { Browser, Page } from "playwright-core";
import { configureLog } from "../../../lib/base/log.ts";
import { tokenOf } from "../../fixtures/net/role_tokens.ts";
import { ctl } from "../../fixtures/process/ctl.ts";
import {
  browserMissing,
  click,
  launchBrowser,
  openPage,
  shows,
} from "../../fixtures/routers/browser.ts";
import { logIn, WatchedRouter } from "../../fixtures/routers/watched_router.ts";

configureLog({ level: "ERROR" });

Deno.test("a browser has one login", {
  ignore: browserMissing !== undefined,
  sanitizeOps: false,
  sanitizeResources: false,
}, async (t) => {
  await using browser = await launchBrowser();
  await using router = await WatchedRouter.start();
  const step = (name: string, run: typeof latestCounts) =>
    t.step(name, async () => await (await run(browser, router)).close());
  await step("the latest login counts, and a logout ends it", latestCounts);
  await step("a cookie that has ended hides no login", skipsEnded);
  await step("routers on one host keep their logins apart", keepsApart);
  await step("a logout that fails says so", showsFailedLogout);
  await step("the page's command logs in without tokens", advisesCommand);
});

async function linkOf(router: WatchedRouter, role: "viewer" | "operator") {
  const { code, stdout, stderr } = await ctl([
    ...["dashboard", "--router", router.url],
    ...["--bearer-token", tokenOf(role)],
  ]);
  assertEquals(code, 0, stderr);
  return stdout.trim();
}

function showsLogin(page: Page, name: string): Promise<void> {
  return shows(page, "header button", `Log out ${name}`);
}

async function logOut(page: Page, name: string): Promise<void> {
  await click(page, `Log out ${name}`);
  await shows(page, "h1", "Log in");
  await page.reload();
  await shows(page, "h1", "Log in");
}

async function latestCounts(browser: Browser, router: WatchedRouter) {
  const page = await router.open(browser, tokenOf("viewer"));
  const link = await linkOf(router, "operator");
  await page.goto(link);
  await showsLogin(page, "operator");
  assertEquals((await page.context().cookies()).length, 1);
  await page.goto(link);
  await shows(page, ".notice", /was used.*still logged in as operator/);
  await logOut(page, "operator");
  assertEquals(await page.context().cookies(), []);

  await page.goto(link);
  await shows(page, ".notice", /was used.*type a token/);
  assertEquals(page.url(), router.http);
  await logIn(page, tokenOf("operator"));
  await showsLogin(page, "operator");
  assertEquals(await page.locator(".notice").count(), 0);
  await page.goto(await linkOf(router, "viewer"));
  await logOut(page, "viewer");
  return page;
}

/** A restart ends each login, and the browser keeps the cookies. One for "/api" is sent first. */
async function skipsEnded(browser: Browser, router: WatchedRouter) {
  const { page } = await openPage(browser, router.http);
  const { hostname: domain, port } = new URL(router.http);
  await page.context().addCookies(["/api", "/"].map((path) => (
    { name: `conveyor_${port}`, value: crypto.randomUUID(), domain, path }
  )));
  await page.goto(await linkOf(router, "operator"));
  await logOut(page, "operator");
  await logIn(page, tokenOf("viewer"));
  await logOut(page, "viewer");
  return page;
}

async function keepsApart(browser: Browser, east: WatchedRouter) {
  await using west = await WatchedRouter.start();
  await using proxy = proxyOf({ east, west });
  const origin = `http://127.0.0.1:${proxy.addr.port}`;
  const { page } = await openPage(browser, east.http);
  for (
    const [first, second] of [
      [east.http, west.http],
      [`${origin}/east/`, `${origin}/west/`],
    ] as const
  ) {
    await page.goto(first);
    await logIn(page, tokenOf("viewer"));
    await showsLogin(page, "viewer");
    await page.goto(second);
    await logIn(page, tokenOf("viewer"));
    await showsLogin(page, "viewer");
    const link = await linkOf(west, "operator");
    await page.goto(link.replace(west.http, second));
    await logOut(page, "operator");
    await page.goto(first);
    await logOut(page, "viewer");
  }
  assertEquals(await page.context().cookies(), []);
  await page.close();
  return page;
}

/** Serves each router below its name. It passes on no live stream, which would keep it from closing. */
function proxyOf(routers: Readonly<Record<string, WatchedRouter>>) {
  const options = { hostname: "127.0.0.1", port: 0, onListen: () => {} };
  return Deno.serve(options, ({ url, method, headers: given }) => {
    const [, name = "", rest = ""] = /^.*?\d\/(\w+)\/(.*)/.exec(url) ?? [];
    const http = routers[name]?.http;
    if (!http || rest.startsWith("api/live")) {
      return new Response(null, { status: 404 });
    }
    return relay(http + rest, method, given);
  });
}

/** `fetch` would replace the header Host. */
function relay(url: string, method: string, given: Headers): Promise<Response> {
  const headers = Object.fromEntries(given);
  return new Promise((resolve, reject) => {
    request(url, { method, headers, agent: false }, async (answer) => {
      const entries = Object.entries(answer.headers)
        .map(([name, value]) => [name, `${value}`]);
      const init = { status: answer.statusCode!, headers: entries };
      resolve(new Response(await text(answer), init));
    }).on("error", reject).end();
  });
}

async function showsFailedLogout(browser: Browser, router: WatchedRouter) {
  const page = await router.open(browser, tokenOf("viewer"));
  await page.route(/api\/logout/, (route) => route.abort(), { times: 1 });
  await click(page, "Log out viewer");
  await shows(page, ".notice", "You may still be logged in");
  await logOut(page, "viewer");
  return page;
}

async function advisesCommand(browser: Browser) {
  await using stack = new AsyncDisposableStack();
  const dataDir = await Deno.makeTempDir();
  stack.defer(() => Deno.remove(dataDir, { recursive: true }));
  const addresses = { grpcAddr: "127.0.0.1:0", httpAddr: "127.0.0.1:0" };
  const router = stack.use(new RouterServer({ ...addresses, dataDir }));
  const http = `http://${(await router.start()).http}`;
  const { page, faults } = await openPage(browser, `${http}/login?code=used`);
  await shows(page, ".notice", /was used.*conveyor dashboard --router/);
  await page.reload();
  await click(page, "Log in");
  const command = await page.innerText(".card code");
  const { stdout, stderr } = await ctl(command.split(" ").slice(1));
  assert(stdout.startsWith(http), stderr);
  await page.goto(stdout.trim());
  await showsLogin(page, "owner");
  await click(page, "Log out owner");
  await shows(page, "header button", "Log in");
  assertEquals(faults, []);

  const wrong = await ctl(["dashboard", "--router", `${http}/`]);
  assertMatch(wrong.stderr, /Set --router to the router's gRPC address/);
  return page;
}
