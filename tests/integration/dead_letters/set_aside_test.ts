/**
 * Goal: an operator frees a blocked lane with one step, wherever the record is. Method: two routers with tokens, and a
 * sidecar. Each request goes to a process that does not hold the record.
 */
import { once } from "node:events";
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import {
  assert,
  assertEquals,
  assertMatch,
  assertStringIncludes,
} from "@std/assert";
import {
  AdminClient,
  Code,
  DeadLetterClient,
  type Pipeline,
  Sidecar,
  SourceClient,
} from "@conveyor/grpc";
import { configureLog } from "../../../lib/base/log.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { tokenOf, tokensFor } from "../../fixtures/net/role_tokens.ts";
import { teamToken, teamTokens } from "../../fixtures/net/team_tokens.ts";
import { ctl } from "../../fixtures/process/ctl.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import {
  browserMissing,
  launchBrowser,
  openPage,
  shows,
} from "../../fixtures/routers/browser.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import {
  advisedCommand,
  pickySink,
} from "../../fixtures/routers/picky_sink.ts";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";
import { numbers } from "../../fixtures/routers/router_setup.ts";
import { until } from "../../fixtures/time/until.ts";

configureLog({ level: "ERROR" });
const tokens = tokensFor() + teamTokens("shop") + teamTokens("hr");
const root = { bearerToken: tokenOf("operator") };
const shopToken = teamToken("shop", "operator");

interface World {
  readonly cluster: RouterCluster;
  readonly admin: AdminClient;
  readonly folder: string;
  /** Runs a command at the first router. */
  readonly as: (token: string) => RouterCluster["ctl"];
}

function chain(id: string, source: object, sink: object, more = {}): Pipeline {
  const stages = [
    { id: "in", ...source },
    { id: "out", ...sink },
  ];
  return {
    id,
    enabled: true,
    stages,
    edges: ["in -> out"],
    ...more,
  } as Pipeline;
}

async function pushedRecord({ cluster, admin, as }: World): Promise<void> {
  await using sink = await pickySink(2, 3);
  const id = "shop-pushed", shop = as(shopToken);
  const dead_letter = { max_records: 1 };
  await admin.apply(
    chain(id, { source: id }, { sink: { url: sink.url } }, { dead_letter }),
  );
  await using source = await SourceClient.connect(cluster.urls[1]!, id, root);
  const pushed = source.push(numbers(5));
  const viewer = as(teamToken("shop", "viewer"));
  const command = await advisedCommand(viewer, id);
  const stranger = as(teamToken("hr", "operator"));
  assert(!(await stranger("problems")).stdout.includes(command.at(-1)!));
  assertMatch((await viewer(...command)).stderr, /operator/);
  assertMatch((await stranger(...command)).stderr, /is limited to hr-\*/);
  const get = ["letters", "get", command.at(-1)!];
  assertMatch(
    (await shop(...get)).stdout,
    /payload_text: "2".*pipeline_id: shop-pushed.*stage_id: out.*no price/s,
  );
  for (
    const [caller, reason] of [
      [viewer, /operator/],
      [stranger, /no stage holds/],
    ] as const
  ) {
    const { stdout, stderr } = await caller(...get);
    assertEquals(stdout, "");
    assertMatch(stderr, reason);
  }
  assertEquals(sink.stored, [1]);

  assertMatch((await shop(...command)).stdout, /"out" is now a dead letter/);
  const next = await advisedCommand(viewer, id);
  assertMatch((await shop(...command)).stdout, /was set aside before/);
  const full = await shop(...next);
  assertMatch(full.stderr, /still holds it.*it has 1, which is its limit/);
  assertEquals([full.code, sink.stored], [78, [1]]);

  sink.bad.clear();
  await pushed;
  const late = await shop(...next);
  assertMatch(late.stderr, /no stage holds a record of this name/);
  assertEquals([late.code, sink.stored], [1, [1, 3, 4, 5]]);
  const replay = await shop("letters", "replay", "--pipeline", id);
  assertEquals([replay.code, sink.stored], [0, [1, 3, 4, 5, 2]]);
  const lines = cluster.nodes[0]!.process.lines
    .filter((line) => line.includes("letters set-aside"));
  assertEquals(lines.length, 1);
  assertMatch(lines[0]!, new RegExp(`${command.at(-1)}.*shop operator`));
}

async function pulledRecord({ cluster, admin, folder }: World): Promise<void> {
  await using sink = await pickySink(2);
  const id = "shop-pulled", path = `${folder}/numbers.jsonl`;
  await Deno.writeTextFile(path, "1\n2\n3\n");
  const file = { connector: { file: { path } }, routers: [2] };
  await admin.apply(chain(id, file, { sink: { url: sink.url } }));
  const open = async () => (await admin.problems({ pipelineId: id })).open;
  await until(async () => (await open()).length > 0, 250);
  const [{ kind, subject, places }] = await open();
  assertEquals([kind, places], ["record_blocked", ["router 2"]]);
  await using letters = await DeadLetterClient.connect(cluster.urls[0]!, root);
  await rejection(letters.setAside("none", subject), Code.NotFound);
  assertEquals(await letters.setAside(id, subject), {
    stageId: "out",
    isRepeat: false,
  });
  await until(() => sink.stored.length === 2);
  const [letter] = await Array.fromAsync(
    letters.list({ pipelineId: id, nodeId: 2n }),
  );
  assertEquals([sink.stored, letter!.record!.text], [[1, 3], "2"]);
}

async function recordInSidecar({ cluster, admin, as }: World): Promise<void> {
  await using sink = await pickySink(2);
  const id = "shop-pod", shop = as(shopToken);
  const stored = chain("shop-old", { source: id }, { sink: "shop-store" });
  await admin.apply(stored);
  await admin.apply({ ...stored, id, was: "shop-old" });
  await using sidecar = new Sidecar({
    sidecarId: "shop-1",
    routers: cluster.urls,
    grpcAddr: "127.0.0.1:0",
    services: [
      { name: id, type: "source" },
      { name: "shop-store", type: "sink", url: sink.url },
    ],
    advertiseHost: "127.0.0.1",
    httpAddr: "",
    settings: {
      access: { tokens, nodeToken: teamToken("shop", "sidecar") },
      drainTimeoutMs: 1,
    },
  });
  const url = `http://${(await sidecar.start()).grpc}`;
  await using source = await SourceClient.connectToSidecar(url, id, root);
  const pushed = source.push(numbers(3));
  const command = await advisedCommand(shop, id);
  assertStringIncludes((await shop("problems", id)).stdout, "sidecar shop-1");
  assertEquals(command[2], id);
  const get = ["letters", "get", command.at(-1)!, "--bearer-token", shopToken];
  const { stdout, stderr } = await ctl([...get, "--router", url]);
  assertMatch(stdout, /payload_text: "2".*pipeline_id: shop-pod/s);
  assertStringIncludes(stderr, `conveyor ${command.join(" ")}`);
  assertMatch((await shop(...command)).stdout, /is now a dead letter/);
  await pushed;
  const again = [...command, "--router", url, "--bearer-token", shopToken];
  assertMatch((await ctl(again)).stdout, /was set aside before/);
  sink.bad.clear();
  const replay = await shop("letters", "replay", "--pipeline", id);
  assertEquals([replay.code, sink.stored], [0, [1, 3, 2]]);
}

async function button({ cluster, admin }: World): Promise<void> {
  await using sink = await pickySink(2, 3);
  const id = "shop-page";
  await admin.apply(chain(id, { source: id }, { sink: { url: sink.url } }));
  await using source = await SourceClient.connect(cluster.urls[1]!, id, root);
  const pushed = source.push(numbers(4)).catch((error) => error);
  await using browser = await launchBrowser();
  const url = await cluster.nodes[0]!.dashboard();
  const { page, faults } = await openPage(browser, url);
  await page.getByLabel("Token").fill(shopToken);
  await page.keyboard.press("Enter");
  await page.locator("li[data-kind=record_blocked] a", { hasText: id }).click();
  const setAside = page.getByRole("button", { name: "Set aside" });
  await shows(page, ".stuck pre", "2");
  await setAside.dblclick();
  await shows(page, ".notice", "is now a dead letter");
  await shows(page, ".stuck pre", "3");
  await setAside.waitFor();
  assertEquals(sink.stored, [1]);
  await setAside.click();
  await pushed;
  assertEquals([sink.stored, faults], [[1, 4], []]);
  // The other router acks the push before this one writes its audit.
  const audited = () =>
    cluster.nodes[0]!.process.lines
      .filter((line) => /set-aside.*\(dashboard\)/.test(line)).length;
  await until(() => audited() >= 2);
  assertEquals(audited(), 2);
}

Deno.test("a blocked record is set aside through any router", {
  sanitizeOps: false,
  sanitizeResources: false,
}, (t) =>
  inFolder(async (folder) => {
    await Deno.writeTextFile(`${folder}/tokens`, tokens);
    await Deno.writeTextFile(`${folder}/node`, tokenOf("node"));
    await using cluster = await RouterCluster.start(2, {}, [
      ...["--http-addr", "127.0.0.1:0"],
      ...["--tokens-file", `${folder}/tokens`],
      ...["--node-token-file", `${folder}/node`],
    ]);
    await using admin = await AdminClient.connect(cluster.urls, root);
    const as: World["as"] = (token) => (...args) =>
      ctl([...args, "--router", cluster.urls[0]!, "--bearer-token", token]);
    const world = { cluster, admin, folder, as };
    await t.step("a pushed record, by the command", () => pushedRecord(world));
    await t.step("a pulled record, by the library", () => pulledRecord(world));
    await t.step("a record in a sidecar", () => recordInSidecar(world));
    await t.step({
      name: "by the button of the dashboard",
      ignore: browserMissing !== undefined,
      fn: () => button(world),
    });
  }));

for (const failure of ["gets a 504", "breaks the connection"]) {
  Deno.test(`a record that always ${failure} at an http sink can be set aside`, async () => {
    const stored: number[] = [];
    await using server = createServer(async (request, response) => {
      const { n } = await json(request);
      if (n !== 2) stored.push(n);
      else if (failure === "gets a 504") response.statusCode = 504;
      else return request.socket.destroy();
      response.end();
    }).listen(0, "127.0.0.1");
    await once(server, "listening");
    await using router = await HostedRouter.start();
    const http = { url: `http://127.0.0.1:${server.address().port}` };
    const pipeline = chain(
      "hooks",
      { source: "hooks" },
      { connector: { http } },
    );
    await router.apply(JSON.stringify(pipeline));
    await using source = await SourceClient.connect(router.url, "hooks");
    const pushed = source.push(
      [1, 2, 3].map((n) => ({ key: "a", json: { n } })),
    );
    const command = await advisedCommand(
      (...args) => router.ctl(...args),
      "hooks",
    );
    assertEquals((await router.ctl(...command)).code, 0);
    await pushed;
    assertEquals(stored, [1, 3]);
  });
}
