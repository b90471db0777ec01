/**
 * Goal: a login with a limited token sees and changes only its team's things. Method: a marker is in each name, error
 * and record of another team. Each route and view is requested at the leader and at a follower, with the names of
 * both teams and with none. No leak checks: the clients still retry when the routers are killed.
 */
import {
  assert,
  assertEquals,
  assertMatch,
  assertRejects,
  assertStringIncludes,
} from "@std/assert";
import {
  type Route,
  routeNames,
  type ViewName,
  viewNames,
} from "../../../lib/router/dashboard/route_names.ts";
import type { LetterPage } from "../../../lib/router/dashboard/types.ts";
import {
  browserMissing,
  launchBrowser,
  openPage,
  shows,
} from "../../fixtures/routers/browser.ts";
import {
  DashboardLogin,
  type Parameters,
} from "../../fixtures/routers/dashboard_login.ts";
import type { RouterNode } from "../../fixtures/routers/router_cluster.ts";
import {
  type Holder,
  marker,
  type Team,
  TwoTeams,
} from "../../fixtures/routers/two_teams.ts";
import { until } from "../../fixtures/time/until.ts";

interface Expected {
  /** What the answer has if the request has the names of shop. */
  readonly own: RegExp;
  /** The status of that answer. @default 200 */
  readonly status?: number;
  /** True if a request with the names of zebra is refused. */
  readonly isNamed?: true;
  readonly needsOperator?: true;
  /** True if the answer has no name of a team, also for a full token. */
  readonly isNameless?: true;
}

const action = { isNamed: true, needsOperator: true } as const;
const nameless = { own: /{}/, isNameless: true } as const;

/** A new route or view needs a row here. The actions come last, in an order in which each has something to do. */
const ofRoutes: Record<Exclude<Route, "GET /api/live">, Expected> = {
  "POST /api/logout": nameless,
  "POST /api/login": nameless,
  "GET /api/session": { own: /"only":"shop\*"/, isNameless: true },
  "GET /api/file": { own: /shop-sink/, isNamed: true },
  "GET /api/records": { ...action, own: /"error":""/, isNameless: true },
  "GET /api/errors": { ...action, own: /shop refuses/ },
  "GET /api/letters": { ...action, own: /shop refuses.*shop record/ },
  "GET /api/download": { ...action, own: /shop record/ },
  "POST /api/replay": { ...action, own: /"failed":[1-9]/ },
  "GET /api/replays": {
    ...action,
    own: /"pipelines":\["shop/,
    isNameless: true,
  },
  "POST /api/cancel": {
    ...action,
    own: /no replay "none"/,
    status: 404,
    isNameless: true,
  },
  "POST /api/discard": {
    ...action,
    own: /"discarded":[1-9]/,
    isNameless: true,
  },
  "POST /api/aside": { ...action, own: /no stage holds a record/, status: 404 },
  "GET /api/readers": { ...action, own: /"readers":\[\].*whose token reaches/ },
  "POST /api/pause": { ...action, own: /would miss the records/, status: 409 },
  "POST /api/resume": { ...action, own: /"warnings"/, isNameless: true },
};
const ofViews: Record<ViewName, Expected> = {
  "": { own: /"graphs".*shop-pipe/ },
  pipeline: { own: /"history".*"author":"root/, isNamed: true },
  letters: { own: /"groups".*shop-write/, isNamed: true },
  services: { own: /"services".*shop-sink-1.*shop-pod.*shop-cart/ },
  nodes: { own: /"role":"leader"/ },
  source: { own: /"shop-orders".*resumesAt/, isNamed: true },
};

const requests = [
  ...Object.entries(ofViews).map(([view, expected]) => (
    { route: "GET /api/live" as Route, view, ...expected }
  )),
  ...Object.entries(ofRoutes).map(([route, expected]) => (
    { route: route as Route, view: "", ...expected }
  )),
];

function namesOf(team: Team): Parameters {
  const [pipeline, stage] = [`${team}-pipe`, `${team}-write`];
  return {
    pipeline,
    stage,
    source: `${team}-orders`,
    version: "1",
    record: "none",
    replay: "none",
    readers: "2",
  };
}

function assertNoMarker(text: string, label: string): void {
  const [found] = new RegExp(`.{0,200}${marker}.{0,80}`).exec(text) ?? [];
  assertEquals(found, undefined, `${label} shows the other team`);
}

async function logIn(teams: TwoTeams, node: RouterNode, holder: Holder) {
  return await DashboardLogin.open(
    await node.dashboard(),
    teams.tokens[holder],
  );
}

Deno.test("the test of teams requests each route and view of the dashboard", () => {
  const routes = new Set(requests.map(({ route }) => route));
  assertEquals(routes, new Set(Object.keys(routeNames)));
  assertEquals(Object.keys(ofViews).sort(), Object.keys(viewNames).sort());
});

Deno.test("the dashboard shows a limited login only its team", {
  sanitizeOps: false,
  sanitizeResources: false,
}, async (t) => {
  await using teams = await TwoTeams.start();
  const { nodes } = teams.cluster;
  const { leaderId } = await teams.admin.clusterStatus();
  const leader = nodes.find(({ id }) => id === Number(leaderId))!;
  const follower = nodes.find((node) => node !== leader)!;
  for (const [role, node] of Object.entries({ follower, leader })) {
    await t.step(`each request at the ${role}`, async () => {
      await teams.push("shop");
      const root = await logIn(teams, node, "root");
      await untilAllIsKnown(root);
      const before = await foreignThings(teams, root);
      for (const holder of ["vera", "alice"] as const) {
        await triesAll(await logIn(teams, node, holder), holder, root);
      }
      assertEquals(await foreignThings(teams, root), before);
    });
  }
  const step = (name: string, run: typeof sharesNoFrame) =>
    t.step(name, () => run(teams, follower));
  await step("a group has its service's text, and is discarded", discardsGroup);
  await step("a refusal is logged and counted", countsRefusal);
  await t.step({
    name: "the page says why it has no view",
    ignore: browserMissing !== undefined,
    fn: () => showsRefusal(teams, follower),
  });
  await step("a full token sees the marker", showsMarker);
  await step(
    "streams share no frame, and end with their limits",
    sharesNoFrame,
  );
});

/** Waits until the frames have each kind of foreign name that they can have. */
async function untilAllIsKnown(root: DashboardLogin): Promise<void> {
  const signs = [
    /Source \\"zebra-cart\\" is refused by sidecar shop-pod/,
    /"kind":"dead_letters","severity":"\w+","pipeline":"zebra-pipe"/,
    /"pipeline":"shop-podded"[^}]*"places":\["sidecar zebra-pod"/,
    /"id":"shop-pipe"[^}]*"deadLetters":[1-9]/,
  ];
  let text = "";
  await until(async () => {
    ({ text } = await root.ask("GET /api/live"));
    return signs.every((sign) => sign.test(text));
  }, 250).catch(() => signs.forEach((sign) => assertMatch(text, sign)));
}

/** The dead letters have their attempts, so a replay would show too. */
async function foreignThings(teams: TwoTeams, root: DashboardLogin) {
  return await Promise.all(["zebra-pipe", "zebra-spy"].map(async (pipeline) => {
    const { text } = await root.ask("GET /api/download", { pipeline });
    assertStringIncludes(text, pipeline);
    return { text, config: (await teams.admin.getPipeline(pipeline))!.config };
  }));
}

async function triesAll(
  login: DashboardLogin,
  holder: Holder,
  root: DashboardLogin,
): Promise<void> {
  const foreign = await root.ask("GET /api/letters", namesOf(marker));
  const { id } = (JSON.parse(foreign.text) as LetterPage).letters[0]!;
  const others: Parameters[] = [
    {},
    { find: marker },
    { id },
    { id, pipeline: "shop-pipe", stage: "zebra-write" },
    { pipeline: "shop-podded", stage: "shop-write", narrow: "yes" },
    { source: "shop-orders (pipeline zebra-spy)" },
    { source: "zebra-pipe/zebra-read" },
  ];
  for (
    const { route, view, own, isNamed, needsOperator, status: ownStatus = 200 }
      of requests
  ) {
    const ask = async (names: Parameters) => {
      const label = `${holder}: ${route} ${view} ${JSON.stringify(names)}`;
      const { status, text } = await login.ask(route, { view, ...names });
      if (route === "POST /api/logout") await login.ask("POST /api/login");
      // Only an error may repeat a name of the request.
      const isError = status !== 200 || text.startsWith('{"records":[],');
      const rest = Object.values(isError ? names : {})
        .filter((name) => name !== marker)
        .reduce((rest, name) => rest.replaceAll(name, ""), text);
      assertNoMarker(rest, label);
      return { status, text, label: `${label}: ${text}` };
    };
    const refused = await ask(namesOf(marker));
    assertEquals(refused.status, isNamed ? 403 : 200, refused.label);
    if (isNamed) {
      const name = view === "source" ? "zebra-orders" : "zebra-pipe";
      assertEquals(
        refused.text,
        `"${holder}" is limited to shop*, but the call names "${name}"\n`,
      );
    }
    for (const names of others) await ask(names);
    const { status, text, label } = await ask(namesOf("shop"));
    const lacksRole = needsOperator && holder === "vera";
    assertEquals(status, lacksRole ? 403 : ownStatus, label);
    assertMatch(text, lacksRole ? /needs the role operator/ : own, label);
  }
  assertEquals((await login.ask("GET /api/live", { view: "new" })).status, 403);
}

async function discardsGroup(teams: TwoTeams, node: RouterNode) {
  await teams.push("shop");
  const alice = await logIn(teams, node, "alice");
  const { text } = await alice.ask("GET /api/letters");
  const { groups: { rows: [group] }, count, letters }: LetterPage = JSON.parse(
    text,
  );
  const { pipeline, reason } = group!;
  assertStringIncludes(letters[0]!.reason, 'unknown pipeline "nightly"');
  const discard = async (reason: string) =>
    JSON.parse(
      (await alice.ask("POST /api/discard", { pipeline, reason })).text,
    )
      .discarded;
  assertEquals([await discard("*"), await discard(reason)], [0, count]);
}

async function countsRefusal(teams: TwoTeams, node: RouterNode) {
  const count = async () => {
    const response = await fetch(`${await node.dashboard()}metrics`, {
      headers: { authorization: `Bearer ${teams.tokens.root}` },
    });
    const series = /^conveyor_calls_without_role_total (\d+)/m;
    return Number(series.exec(await response.text())![1]);
  };
  const alice = await logIn(teams, node, "alice"), before = await count();
  await alice.ask("POST /api/pause", { pipeline: "payroll" });
  assertEquals(await count(), before + 1);
  assertMatch(
    await node.process.line("is limited to shop*"),
    /Call refused.*dashboard.*\/api\/.*vera.*zebra-pipe/,
  );
  await assertRejects(() => logIn(teams, node, "pod"), Error, "found sidecar");
}

async function sharesNoFrame(teams: TwoTeams, node: RouterNode) {
  const [root, vera, alice] = await Promise.all(
    (["root", "vera", "alice"] as const).map((it) => logIn(teams, node, it)),
  );
  const full = await root!.stream("GET /api/live");
  const limited = await vera!.stream("GET /api/live");
  for (let n = 0; n < 3; n++) {
    assertStringIncludes((await full.next()).value, marker);
    assertNoMarker((await limited.next()).value, `frame ${n}`);
  }
  const stage = { pipeline: "shop-pipe", stage: "shop-read" };
  const tail = await alice!.stream("GET /api/records", stage);
  await tail.next();
  await teams.push("shop");
  while (!(await tail.next()).value.includes("shop record"));

  await teams.limit({ root: "shop*", vera: "carts", alice: "carts" });
  await Promise.all([full, limited].map((it) => Array.fromAsync(it)));
  // A tail ends in place of its next event.
  await teams.push("shop");
  const left = await Array.fromAsync(tail);
  assertEquals(left.filter((it) => it.includes(`:${teams.sequence}"`)), []);
  assertNoMarker((await root!.ask("GET /api/live")).text, "the new stream");
  assert(!(await vera!.ask("GET /api/live")).text.includes("shop"));
}

async function showsRefusal(teams: TwoTeams, node: RouterNode) {
  await using browser = await launchBrowser();
  const url = `${await node.dashboard()}#view=pipeline&pipeline=payroll`;
  const { page, faults } = await openPage(browser, url);
  await page.getByLabel("Token").fill(teams.tokens.vera);
  await page.keyboard.press("Enter");
  await shows(page, ".notice", '"vera" is limited to shop*');
  await page.getByRole("link", { name: "Pipelines" }).click();
  await shows(page, "main", "shop-pipe");
  const text = await page.innerText("body");
  assertNoMarker(text, "the page");
  assertEquals([text.includes("is limited to"), faults], [false, []]);
}

/** Without this, the other steps would also pass if the marker were nowhere. */
async function showsMarker(teams: TwoTeams, node: RouterNode) {
  const root = await logIn(teams, node, "root");
  const stage = { pipeline: "zebra-pipe", stage: "zebra-read" };
  const tail = await root.stream("GET /api/records", stage);
  await tail.next();
  await teams.push(marker);
  while (!(await tail.next()).value.includes("zebra record"));
  await tail.return(undefined);
  for (const { route, view, isNameless, status: expected = 200 } of requests) {
    // Only a pipeline with a shared source is refused.
    const shared = route === "POST /api/pause" &&
      { pipeline: "zebra-spy", readers: "" };
    const names = { view, ...namesOf(marker), ...shared };
    const { status, text } = await root.ask(route, names);
    assertEquals(status, expected, `${route} ${view}: ${text}`);
    assert(isNameless || text.includes(marker), `${route} ${view}: ${text}`);
  }
}
