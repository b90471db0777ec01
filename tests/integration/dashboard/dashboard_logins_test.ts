/** Goal: a page shows what its login may see now, and nothing more. Method: chromium, and a router whose tokens change. */
import { assert, assertEquals } from "@std/assert";
import { Code, ConveyorError, Sidecar, SourceClient } from "@conveyor/grpc";
import type { Browser, Page } from "playwright-core";
import { systemClock } from "../../../lib/base/clock.ts";
import { configureLog } from "../../../lib/base/log.ts";
import { loginMs } from "../../../lib/router/dashboard/logins.ts";
import { tokenOf, tokensFor } from "../../fixtures/net/role_tokens.ts";
import { pipelineThrough, teamToken } from "../../fixtures/net/team_tokens.ts";
import {
  browserMissing,
  launchBrowser,
  shows,
} from "../../fixtures/routers/browser.ts";
import { numbers } from "../../fixtures/routers/router_setup.ts";
import {
  allTokens,
  asOperator,
  logIn,
  WatchedRouter,
} from "../../fixtures/routers/watched_router.ts";

configureLog({ level: "ERROR" });
const card = "card 4111";
const stagePage = "view=pipeline&pipeline=pay&stage=out";

Deno.test("the dashboard follows the rights of a login", {
  ignore: browserMissing !== undefined,
  sanitizeOps: false,
  sanitizeResources: false,
}, async (t) => {
  await using browser = await launchBrowser();
  const step = (name: string, run: typeof endsLogin, required = true) =>
    t.step(name, async () => {
      await using router = await WatchedRouter.start(required);
      await (await run(browser, router)).close();
    });
  await step("a lowered role loses records and errors", lowersRole);
  await step("a revoked login says so, and stays ended", endsLogin);
  await step("a limited login sees only its sidecar", limitsSidecars);
  await step("limits hold while tokens are optional", limitsOptional, false);
  await step("a login expires", expires);
});

async function assertLacks(page: Page, text: string): Promise<void> {
  assert(
    !(await page.innerHTML("main")).includes(text),
    await page.innerText("body"),
  );
}

async function lowersRole(browser: Browser, router: WatchedRouter) {
  router.errorOf = (text) => new ConveyorError(Code.Unavailable, `No ${text}`);
  await router.pipeline("pay");
  router.push("pay", card).catch(() => {});
  const page = await router.open(browser, tokenOf("operator"), stagePage);
  await shows(page, ".banner .detail", card);
  await shows(page, ".stuck pre", card);
  router.router.renew({ tokens: allTokens.replace(/^operator /m, "viewer ") });
  await shows(page, ".banner .detail", /^UNAVAILABLE \(only an operator/);
  await shows(page, ".stage .problem", "UNAVAILABLE");
  await assertLacks(page, card);
  await assertLacks(page, "is lost");
  await page.keyboard.press("3");
  await shows(page, "tr", "in trouble UNAVAILABLE");
  await assertLacks(page, card);
  return page;
}

async function endsLogin(browser: Browser, router: WatchedRouter) {
  const page = await router.open(browser, tokenOf("viewer"));
  await shows(page, ".banner", "No open problems");
  router.router.renew({ tokens: tokensFor(["node", "operator"]) });
  router.router.renew({ tokens: allTokens });
  await shows(page, ".notice", "Your login has ended");
  await assertLacks(page, "is lost");
  await logIn(page, "пароль");
  await shows(page, ".notice", "a token has only ASCII characters");
  await logIn(page, tokenOf("viewer"));
  await shows(page, ".banner", "No open problems");
  await assertLacks(page, "has ended");
  return page;
}

async function limitsSidecars(browser: Browser, router: WatchedRouter) {
  router.errorOf = () => undefined;
  const producers = new Map<string, SourceClient>();
  for (const team of ["hr", "shop"]) {
    const [source, sink] = [`${team}-web`, `${team}-store`];
    const sidecar = router.use(
      new Sidecar({
        sidecarId: `${team}-pod`,
        services: [
          { name: source, type: "source" },
          { name: sink, type: "sink", url: await router.sink() },
        ],
        routers: router.url,
        grpcAddr: "127.0.0.1:0",
        advertiseHost: "127.0.0.1",
        httpAddr: "",
        settings: {
          access: { tokens: allTokens, nodeToken: tokenOf("sidecar") },
          drainTimeoutMs: 1,
        },
      }),
    );
    await router.admin.createPipeline(
      pipelineThrough(`${team}-line`, source, sink),
    );
    const { grpc } = await sidecar.start();
    const producer = router.use(
      await SourceClient.connectToSidecar(`http://${grpc}`, source, asOperator),
    );
    producers.set(team, producer);
    await producer.push(numbers(3));
  }
  assertEquals(router.stored.length, 6);
  const page = await router.open(browser, teamToken("shop", "viewer"));
  await shows(page, ".bar", /shop-line.*3 written/);
  await assertLacks(page, "hr-");
  await page.keyboard.press("3");
  await shows(page, "tr", /shop-store.*shop-podsidecar.*healthy/);
  await assertLacks(page, "hr-");

  router.errorOf = () => new ConveyorError(Code.Unavailable, `No ${card}`);
  const pushed = producers.get("shop")!.push(numbers(1, 4));
  await shows(page, "tr", /shop-podsidecar.*in trouble.*UNAVAILABLE/);
  await assertLacks(page, card);
  const all = await router.open(browser, tokenOf("operator"), "view=services");
  await shows(all, "tr", /shop-podsidecar.*in trouble.*No card 4111/);
  await shows(all, "tr", /hr-podsidecar.*healthy/);
  await all.close();
  router.errorOf = () => undefined;
  await pushed;
  await shows(page, "tr", /shop-podsidecar.*healthy/);
  return page;
}

async function limitsOptional(browser: Browser, router: WatchedRouter) {
  for (const id of ["shop-line", "pay"]) await router.pipeline(id);
  const page = await router.open(browser, teamToken("shop", "operator"));
  await shows(page, "h2", "shop-line");
  await page.goto(`${router.http}#${stagePage}`);
  await shows(page, ".notice", "is limited to shop-*");
  const statuses = await page.evaluate(`Promise.all([
    fetch("api/pause?pipeline=pay", { method: "POST" }),
    fetch("api/letters?pipeline=pay"),
  ].map(async (answer) => (await answer).status))`);
  assertEquals(statuses, [403, 403]);
  assert((await router.admin.getPipeline("pay"))!.config!.enabled);
  return page;
}

async function expires(browser: Browser, router: WatchedRouter) {
  await router.pipeline("pay");
  await router.push("pay", card);
  const page = await router.open(browser, tokenOf("operator"), "view=letters");
  await shows(page, "article pre", card);
  const { monotonicMs } = systemClock;
  router.defer(() => void Object.assign(systemClock, { monotonicMs }));
  systemClock.monotonicMs = () => monotonicMs() + loginMs;
  await shows(page, ".notice", "Your login has ended");
  await assertLacks(page, card);
  return page;
}
