/**
 * Goal: an operator sees in a browser what flows, what waits and why, and can replay dead letters. Method: chromium
 * opens a follower of three routers that may read no file of the package. Records go to the other two.
 */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { AdminClient, SourceClient, UnavailablePolicy } from "@conveyor/grpc";
import { Code, ConveyorError, serveSink } from "@conveyor/grpc/connector";
import type { Page } from "playwright-core";
import { tmpdir } from "node:os";
import { fileURLToPath } from "node:url";
import {
  newToken,
  tokenLine,
} from "../../../lib/core/net/access/tokens_file.ts";
import { edge } from "../../fixtures/flow/pipelines.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  browserMissing,
  click,
  launchBrowser,
  openPage,
  shows,
} from "../../fixtures/routers/browser.ts";
import {
  dashboardLink,
  ownerHeaders,
} from "../../fixtures/routers/dashboard_login.ts";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";
import { numbers } from "../../fixtures/routers/router_setup.ts";
import { markup, Shop } from "../../fixtures/routers/shop.ts";
import { Towns } from "../../fixtures/routers/towns.ts";
import { until } from "../../fixtures/time/until.ts";

const deno = [
  "--allow-net=127.0.0.1",
  "--allow-env",
  `--allow-read=${tmpdir()}`,
  `--allow-write=${tmpdir()}`,
  `--deny-read=${fileURLToPath(new URL("../../../", import.meta.url))}`,
];

testOrSkip(
  browserMissing,
  "The dashboard shows a cluster of three, its dead sink and its dead letters",
  async () => {
    await using cluster = await RouterCluster.start(3, { deno }, [
      "--http-addr",
      "127.0.0.1:0",
    ]);
    await using admin = await AdminClient.connect(cluster.urls);
    const { leaderId } = await admin.clusterStatus();
    const here = cluster.nodes.find(({ id }) => id !== Number(leaderId))!;
    const [one, other] = [1, 2, 3].filter((id) => id !== here.id) as [
      number,
      number,
    ];
    await using browser = await launchBrowser();
    const { page, faults } = await openPage(
      browser,
      await dashboardLink(here.url),
    );
    await shows(page, "main", "No pipelines yet");
    await shows(page, ".banner.good", "No open problems");
    {
      await using shop = await Shop.open(cluster.urls);
      await seesFlow(page, shop, one);
      await seesServicesAndOffsets(page, one);
      await replaysLetters(page, shop, [one, other, here.id]);
      await seesDeadSink(page, shop, [one, other]);
      await fitsPhone(page);
      await fitsTablet(page);
      await seesPauseInTrouble(page, admin);
    }
    await page.keyboard.press("4");
    await shows(page, "tr", /leaderup.*\d%[\d.]+ MiB/);
    await cluster.nodes[one - 1]!.kill();
    await cluster.nodes[other - 1]!.kill();
    await shows(
      page,
      ".notice",
      `The figures leave out router ${one}, router ${other}`,
    );
    assertEquals(await page.locator(".banner.good").count(), 0);
    await shows(page, ".banner > ol li", /no leader.*Next step/);
    await here.kill();
    await shows(page, ".notice", "The connection to the router is lost");
    await shows(page, ".banner.calm", "The present problems are unknown");
    assertEquals(faults, []);
  },
);

testOrSkip(
  browserMissing,
  "The dashboard of a cluster with tokens shows records to operators only",
  () =>
    inFolder(async (folder) => {
      const tokens = {
        node: newToken(),
        viewer: newToken(),
        operator: newToken(),
      };
      const allow = (...roles: (keyof typeof tokens)[]) =>
        Deno.writeTextFile(
          `${folder}/tokens`,
          roles.map((role) => tokenLine(tokens[role], { role, name: role }))
            .join(""),
        );
      await allow("node", "viewer", "operator");
      await Deno.writeTextFile(`${folder}/node`, tokens.node);
      await using cluster = await RouterCluster.start(2, { deno }, [
        ...["--http-addr", "127.0.0.1:0"],
        ...["--tokens-file", `${folder}/tokens`],
        ...["--node-token-file", `${folder}/node`],
      ]);
      await makeDeadLetters(cluster.urls[1]!, tokens.operator);
      await using browser = await launchBrowser();
      const { page, faults } = await openPage(
        browser,
        await cluster.nodes[0]!.dashboard(),
      );
      const logIn = async (token: string): Promise<void> => {
        await page.getByLabel("Token").fill(token);
        await page.keyboard.press("Enter");
      };
      const statuses = () =>
        page.evaluate(() =>
          Promise.all(
            [
              fetch("api/live"),
              fetch("api/file?pipeline=p&version=1"),
              fetch("api/records?pipeline=p&stage=in"),
              fetch("api/pause?pipeline=p", { method: "POST" }),
              fetch("api/resume?pipeline=p", { method: "POST" }),
              fetch("api/errors?pipeline=p&stage=in"),
              fetch("api/letters"),
              fetch("api/download"),
              fetch("api/discard?pipeline=p", { method: "POST" }),
              fetch("api/replay?pipeline=p", { method: "POST" }),
            ].map(async (answer) => (await answer).status),
          )
        );
      await logIn("wrong");
      await shows(page, ".notice", "does not know this token");
      assertEquals(await statuses(), Array(10).fill(401));

      await logIn(tokens.viewer);
      await shows(page, "h2", markup);
      await page.getByRole("link", { name: "2 dead letters", exact: true })
        .click();
      await shows(page, ".notice", "log in as an operator");
      assertEquals(await statuses(), [200, 404, ...Array(8).fill(403)]);

      await using towns = await Towns.open(cluster.urls[1]!, tokens.operator);
      const letters = page.url();
      await viewsTowns(page, towns);
      await page.goto(letters);

      await click(page, "Log out viewer");
      await logIn(tokens.operator);
      await shows(page, "article", "router 2");
      await page.reload();
      await click(page, "Replay");
      await shows(page, ".toast", /1 failed.* reaches service "absent"/);
      page.once("dialog", (dialog) => dialog.accept());
      await click(page, "Discard");
      await shows(page, ".toast", "1 dead letter discarded");
      await shows(page, "article", "router 2");

      await operatesTowns(page, towns);
      await allow("node");
      await shows(page, "h1", "Log in");
      assertEquals([await page.locator("pre").count(), faults], [0, []]);
    }),
);

testOrSkip(
  browserMissing,
  "The dashboard shows a service at an address, its own words, and the short form",
  async () => {
    let isFull = true;
    await using sink = await serveSink(() => {
      if (isFull) throw new ConveyorError(Code.Unavailable, "The disk is full");
    }, { address: "127.0.0.1:0" });
    await using cluster = await RouterCluster.start(1, { deno }, [
      "--http-addr",
      "127.0.0.1:0",
    ]);
    const file = (id: string) => `
      id: ${id}
      enabled: true
      stages: [{ id: in, source: ${id} }, { id: out, sink: { url: "${sink.url}" } }]
      edges: [in -> out]`;
    await cluster.apply(file("numbers"));
    await using browser = await launchBrowser();
    const url = await cluster.nodes[0]!.dashboard();
    const { page, faults } = await openPage(
      browser,
      await dashboardLink(cluster.urls[0]!),
    );
    await page.goto(`${url}#view=services`);
    await shows(page, "tr", `out–sink${sink.url}idle`);
    await cluster.apply(file("other"));
    await shows(page, "tr", 'stage "out" of pipeline "numbers" and 1 more');

    await using source = await SourceClient.connect(cluster.urls, "numbers");
    const pushed = source.push(numbers(2));
    await shows(page, "tr", "in trouble The disk is full");
    await page.goto(`${url}#view=pipeline&pipeline=numbers&stage=out`);
    await shows(page, ".stage .problem", /^The disk is full/);
    await shows(page, "pre.file", /source: numbers.*- in -> out/s);
    const long = await fetch(`${url}api/file?pipeline=numbers&version=1`, {
      headers: await ownerHeaders(cluster.urls[0]!),
    });
    assertStringIncludes((await long.json()).text, "from_stage: in");

    isFull = false;
    await pushed;
    await page.keyboard.press("3");
    await shows(page, "tr", /(flowing|idle) Needed by/);
    assertEquals(faults, []);
  },
);

function openTowns(page: Page): Promise<unknown> {
  return page.goto(
    new URL("#view=pipeline&pipeline=towns&stage=in", page.url()).href,
  );
}

async function viewsTowns(page: Page, towns: Towns): Promise<void> {
  await towns.push("Oslo", "Oslo", "Rome");
  await openTowns(page);
  await shows(page, ".edge .condition", 'record.payload.town != "Rome"');
  await shows(page, ".bar", "2 written, 1 filtered");
  await shows(page, ".notice", "To see errors and records, log in");
  assertEquals(await page.locator("main button").count(), 0);
}

/** The records pass another router than that of the page. */
async function operatesTowns(page: Page, towns: Towns): Promise<void> {
  await openTowns(page);
  page.once("dialog", (dialog) => dialog.accept());
  await click(page, "Pause");
  await shows(page, "tr", /disabledoperator \(dashboard\)/);
  assertEquals(await towns.isEnabled(), false);
  await click(page, "Resume");
  await until(() => towns.isEnabled());

  await click(page, "Show records");
  await shows(page, ".passing", "Waiting for a record");
  await towns.push(markup);
  await shows(page, ".passing pre", JSON.stringify({ town: markup }));
  assertEquals(await page.locator("main script, main img").count(), 0);

  const release = towns.holdSink();
  const pushed = towns.push(...Array(500).fill("Oslo"));
  await shows(page, ".stage", /^map.*Waits for out/);
  await shows(page, ".stage.calm", /^out.*Causes the wait/);
  await shows(page, ".notice", "Records wait for stage out");
  await page.locator(".stage", { hasText: /^out/ }).click();
  await shows(page, ".stuck", /router 2.*no answer yet.*Oslo/);
  towns.writeMs = 100;
  release();
  await shows(page, ".stage.good", /^out.*Limits the pipeline/);
  await shows(page, ".notice.calm", /Stage out limits.*"batch.max_records"/);
  towns.writeMs = 0;
  await pushed;
}

/** The id of the pipeline is markup, and its sink does not exist. */
async function makeDeadLetters(
  url: string,
  bearerToken: string,
): Promise<void> {
  await using admin = await AdminClient.connect(url, { bearerToken });
  await admin.createPipeline({
    id: markup,
    enabled: true,
    stages: [
      { id: "in", source: "numbers" },
      {
        id: "out",
        sink: "absent",
        onUnavailable: UnavailablePolicy.DeadLetter,
      },
    ],
    edges: [edge("in", "out")],
  });
  await using source = await SourceClient.connect(url, "numbers", {
    bearerToken,
  });
  await source.push(numbers(2));
}

async function seesFlow(page: Page, shop: Shop, router: number): Promise<void> {
  const widthTo = async (to: string) =>
    Number(
      await page.locator(".edge", { hasText: `check → ${to}` }).locator("path")
        .getAttribute("stroke-width"),
    );
  await until(async () => {
    await shop.push(router, 50);
    return await widthTo("archive") > 4 * await widthTo("billing");
  });
  await shows(page, ".plot", /Arrival to settlement[\d.]+ m?s p99/);
  await assertConditionIsClear(page);
  await page.keyboard.press("/");
  await page.keyboard.type("orde");
  await page.getByRole("link", { name: "visits" }).waitFor({
    state: "detached",
  });
  assertEquals(await page.locator("input:focus").inputValue(), "orde");
  await page.locator(".stage", { hasText: /^check/ }).press("Enter");
  await shows(page, "h2", "Stage check");
}

async function assertConditionIsClear(page: Page): Promise<void> {
  const coveredEdges = await page.evaluate(`{
    const box = document.querySelector(".condition").parentNode;
    const { x, y, width, height } = box.getBBox();
    const pixels = Array.from({ length: width * height }, (_, n) => new DOMPoint(x + n % width, y + n / width));
    [...box.ownerSVGElement.querySelectorAll(".edge path")]
      .map((path) => pixels.some((pixel) => path.isPointInStroke(pixel)));
  }`);
  assertEquals(coveredEdges, [false, false, false]);
}

async function seesServicesAndOffsets(
  page: Page,
  partition: number,
): Promise<void> {
  await page.locator("a[href*='view=source']").click();
  await shows(page, "td[data-head=Partition]", `${partition}`);
  await shows(page, "td[data-head='Resumes at']", /^\d*[05]1$/);
  await page.keyboard.press("3");
  await shows(page, "tr", /billing.*healthy.*\/s0.*s of /);
}

async function replaysLetters(
  page: Page,
  shop: Shop,
  routers: readonly number[],
): Promise<void> {
  for (const router of routers) await shop.push(router, 1, { payload: markup });
  await page.keyboard.press("1");
  await shows(page, ".bar", /^ordersneeds attention 3 dead letters/);
  await page.keyboard.press("2");
  const payloads = page.locator("article pre");
  await until(async () => await payloads.count() === 3);
  assertEquals(await payloads.allTextContents(), [markup, markup, markup]);
  await shows(page, ".banner.warn > ol li", "orders / check");
  await shows(page, "article p", `Not an order: ${markup}`);
  await click(page, "Replay");
  await shows(page, ".toast", "0 settled, 1 failed");
  assertEquals(await page.locator("main script, main img").count(), 0);
  shop.refusesMarkup = false;
  await click(page, "Replay");
  await shows(page, ".toast", "1 settled, 0 failed");
  await until(async () => await payloads.count() === 2);
  page.once("dialog", (dialog) => dialog.accept());
  await click(page, "Replay all");
  await shows(page, ".toast", "2 settled, 0 failed");
  await shows(page, "main", "No dead letters");
  await page.goto(
    new URL("#view=pipeline&pipeline=orders&stage=check", page.url()).href,
  );
  await shows(page, ".errors p", `Not an order: ${markup}`);
  await shows(page, ".errors small", "router 1, router 2, router 3");
  assertEquals(await page.locator("main script, main img, .stuck").count(), 0);
  await page.locator(".banner.good .ended summary").click();
  await shows(page, ".ended [data-kind=dead_letters]", "orders / check");
}

async function seesDeadSink(
  page: Page,
  shop: Shop,
  routers: readonly number[],
): Promise<void> {
  await shop.billing.close();
  // These records are never settled.
  for (const router of routers) {
    shop.push(router, 20, { recordType: "paid" }).catch(() => {});
  }
  await page.keyboard.press("1");
  await shows(page, ".stage.bad", /billing.*40waiting.*no healthy instance/);
  await shows(
    page,
    ".banner.bad > ol li",
    new RegExp(
      `^criticalorders / billing.*for .*router ${
        routers.join(", router ")
      }.*no healthy instance.*Next step`,
    ),
  );
  assertEquals(await page.locator(".stage.bad").count(), 1);
}

async function seesPauseInTrouble(
  page: Page,
  admin: AdminClient,
): Promise<void> {
  await admin.disablePipeline("orders");
  await shows(page, ".bar", /in trouble\s*paused/);
  await shows(page, ".bar", "paused with 40 records in flight");
  await shows(page, ".stage", /^billing.*no healthy instance/);
}

async function fitsPhone(page: Page): Promise<void> {
  await page.setViewportSize({ width: 390, height: 800 });
  await until(async () =>
    Number(await page.locator(".graph > svg").first().getAttribute("width")) <
    360
  );
  assertEquals(
    await page.evaluate("document.documentElement.scrollWidth"),
    390,
  );
  await assertConditionIsClear(page);
  const topOf = async (selector: string) =>
    (await page.locator(selector).first().boundingBox())!.y;
  assert(await topOf(".banner.bad") < await topOf(".graph"));
  assert(await topOf(".graph") < await topOf(".plots"));
  const background = () =>
    page.evaluate("getComputedStyle(document.body).backgroundColor");
  const light = await background();
  await page.emulateMedia({ colorScheme: "dark" });
  assert(await background() !== light);
  await page.keyboard.press("t");
  assertEquals(await background(), light);
}

/** The last stage, at which records usually wait, is visible without scrolling. */
async function fitsTablet(page: Page): Promise<void> {
  const width = 720;
  await page.setViewportSize({ width, height: 900 });
  await page.keyboard.press("1");
  await until(async () => {
    const box = await page.locator(".stage", { hasText: /^archive/ }).first()
      .boundingBox();
    return box !== null && box.x > 0.6 * width && box.x + box.width < width;
  });
}
