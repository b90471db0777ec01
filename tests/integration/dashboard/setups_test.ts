/** Goal: the page works beside a buffer in NATS, a sidecar, optional tokens and a proxy. Method: chromium, and real servers. */
import { assert, assertEquals, assertRejects } from "@std/assert";
import { Sidecar, SourceClient } from "@conveyor/grpc";
import { serveSink } from "@conveyor/grpc/connector";
import { configureLog } from "../../../lib/base/log.ts";
import { Authority, opensslMissing } from "../../fixtures/net/authority.ts";
import { Nginx, nginxMissing } from "../../fixtures/net/nginx.ts";
import { tokenOf, tokensFor } from "../../fixtures/net/role_tokens.ts";
import { pipelineThrough } from "../../fixtures/net/team_tokens.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  browserMissing,
  click,
  hides,
  launchBrowser,
  openPage,
  shows,
} from "../../fixtures/routers/browser.ts";
import { dashboardLink } from "../../fixtures/routers/dashboard_login.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { numberOf, numbers } from "../../fixtures/routers/router_setup.ts";
import {
  allTokens,
  asOperator,
  logIn,
  WatchedRouter,
} from "../../fixtures/routers/watched_router.ts";
import { natsMissing, NatsServer } from "../../fixtures/servers/nats.ts";
import { registered } from "../../fixtures/services/registered.ts";
import { until } from "../../fixtures/time/until.ts";

configureLog({ level: "ERROR" });

const pay = `
  id: pay
  enabled: true
  stages: [{ id: in, source: pay }, { id: out, sink: ledger }]
  edges: [in -> out]`;

testOrSkip(
  browserMissing ?? natsMissing,
  "the page pauses and resumes a pipeline whose buffer is in NATS",
  async () => {
    await using nats = await NatsServer.start();
    await using router = await HostedRouter.start({ http: "127.0.0.1:0" });
    await router.apply(`${pay}
  buffer: { jetstream: { servers: ["${nats.address}"], stream: pay, max_bytes: 9000000 } }`);
    await using source = await SourceClient.connect(router.url, "pay");
    await source.pushAll(numbers(300));
    await using browser = await launchBrowser();
    const link = await dashboardLink(router.url);
    const { page, faults } = await openPage(browser, link);
    page.on("dialog", (dialog) => dialog.accept());
    await page.locator("h2 a", { hasText: "pay" }).click();
    await shows(page, ".backlog", /Behind by \d+ batch/);
    await shows(page, ".stage", /^out.*300waiting/);
    await click(page, "Pause");
    await shows(page, ".bar", /paused, behind by \d+ batch/);
    await shows(page, ".bar", /jetstream buffer: [\d.]+ \w+ of 8.6 MiB/);
    await assertRejects(() => source.pushAll(numbers(100, 301)));
    await shows(page, ".bar", /\d+ records rejected/);

    await click(page, "Resume");
    await shows(page, "button", "Pause");
    await source.pushAll(numbers(100, 301));
    await shows(page, ".stage", /^out.*400waiting/);
    const stored: number[] = [];
    await using _sink = await serveSink(
      (record) => void stored.push(numberOf(record)),
      registered(router.url, "ledger"),
    );
    await shows(page, ".backlog", "No record is known to wait");
    await shows(page, ".bar", /idle.*400 written/);
    await shows(page, ".banner.good", "No open problems");
    assertEquals(
      stored.toSorted((a, b) => a - b),
      Array.from({ length: 400 }, (_, at) => at + 1),
    );
    assertEquals(faults, []);
  },
);

testOrSkip(
  browserMissing,
  "the page leads to the stage of a sidecar, replays its dead letter, and pauses it",
  async () => {
    await using router = await WatchedRouter.start();
    const sidecar = router.use(
      new Sidecar({
        sidecarId: "pod",
        services: [
          { name: "web", type: "source" },
          { name: "store", type: "sink", url: await router.sink() },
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
    await router.admin.createPipeline(pipelineThrough("pay", "web", "store"));
    const { grpc } = await sidecar.start();
    const producer = router.use(
      await SourceClient.connectToSidecar(`http://${grpc}`, "web", asOperator),
    );
    await producer.push(numbers(1));
    await using browser = await launchBrowser();
    const page = await router.open(
      browser,
      tokenOf("operator"),
      "view=services",
    );
    await page.locator("tr", { hasText: "sidecar" }).getByRole("link").click();
    await shows(page, ".errors small", "sidecar pod");
    await page.getByRole("link", { name: "1 dead letter", exact: true })
      .click();
    router.errorOf = () => undefined;
    await click(page, "Replay");
    await shows(page, ".toast", "1 settled, 0 failed.");
    assertEquals(router.stored.length, 1);

    await page.goto(`${router.http}#view=pipeline&pipeline=pay`);
    await click(page, "Pause");
    await shows(page, ".bar .badge", "paused");
    await click(page, "Resume");
    await shows(page, "button", "Pause");
    await producer.push(numbers(2, 2));
    assertEquals(router.stored.length, 3);
    await sidecar.close();
    await page.keyboard.press("3");
    await shows(page, "tr", /^store.*missing.*pay \//);
  },
);

testOrSkip(
  browserMissing,
  "with optional tokens, a browser reads without a login, and acts only with one",
  () =>
    inFolder(async (cwd) => {
      await Deno.writeTextFile(`${cwd}/tokens`, tokensFor());
      await Deno.writeTextFile(`${cwd}/node`, tokenOf("node"));
      await using router = await HostedRouter.start({
        cwd,
        http: "127.0.0.1:0",
        args: [
          ...["--tokens", "optional", "--tokens-file", "tokens"],
          ...["--node-token-file", "node"],
        ],
      });
      await router.apply(pay);
      const [, http] = /http=(\S+)/.exec(await router.process.line("http="))!;
      await using browser = await launchBrowser();
      const { page, faults } = await openPage(
        browser,
        `http://${http}/#view=pipeline&pipeline=pay`,
      );
      page.on("dialog", (dialog) => dialog.accept());
      await shows(page, ".notice", /log in as a viewer: run conveyor/);
      assertEquals(await page.locator("main button").count(), 0);
      const command = await page.locator(".notice code").first().innerText();
      const words = command.split(" ").slice(1);
      const bare = await router.ctl(...words);
      assert(
        bare.code !== 0 && bare.stderr.includes("--bearer-token"),
        bare.stderr,
      );
      const { stdout } = await router.ctl(
        ...words,
        "--bearer-token",
        tokenOf("viewer"),
      );
      await page.goto(stdout.trim());
      await click(page, "Log out viewer");
      await page.locator("h2 a", { hasText: "pay" }).click();
      await click(page, "Log in");
      await logIn(page, tokenOf("operator"));
      await click(page, "Pause");
      await shows(page, "pre.file", "id: pay");
      await shows(page, "tr", /disabledoperator \(dashboard\)/);
      await click(page, "Log out operator");
      await hides(page, "pre.file", "id: pay");
      await shows(page, ".bar .badge", "paused");
      assertEquals(
        [await page.locator("main button").count(), faults],
        [0, []],
      );
    }),
);

testOrSkip(
  browserMissing ?? nginxMissing() ?? opensslMissing,
  "the page works below a prefix of nginx, which adds TLS",
  async () => {
    const http = `127.0.0.1:${freePort()}`;
    await using router = await HostedRouter.start({ http, port: freePort() });
    await router.apply(pay);
    const authority = await Authority.create(router.folder, "proxy");
    const { certFile, keyFile } = await authority.issue("page");
    await using proxy = await Nginx.start(
      `ssl_certificate ${certFile}; ssl_certificate_key ${keyFile};
      location /east/ {
        proxy_pass http://${http}/;
        proxy_set_header Host $http_host;
        proxy_set_header X-Forwarded-Proto $scheme;
      }
      location /east/api/resume { proxy_pass http://${http}/api/resume; }`,
      "https",
    );
    const linkAtProxy = async () =>
      (await dashboardLink(router.url))
        .replace(`http://${http}`, `${proxy.url}/east`);
    await using browser = await launchBrowser();
    const { page, faults } = await openPage(browser, await linkAtProxy(), {
      ignoreHTTPSErrors: true,
    });
    page.on("dialog", (dialog) => dialog.accept());
    const [{ path, secure }] = await page.context().cookies();
    assertEquals([path, secure], ["/east", true]);
    await page.locator("h2 a", { hasText: "pay" }).click();
    await using source = await SourceClient.connect(router.url, "pay");
    {
      await using _sink = await serveSink(
        () => {},
        registered(router.url, "ledger"),
      );
      await source.pushAll(numbers(7));
      await shows(page, ".bar", "7 written");
    }
    await click(page, "Pause");
    await click(page, "Resume");
    await shows(page, ".notice", "A proxy must pass on the Host header");

    await router.restart(
      "SIGTERM",
      () => shows(page, ".notice", "The connection to the router is lost"),
    );
    await shows(
      page,
      ".notice",
      /login has ended.*conveyor dashboard --router/,
    );
    await page.goto(await linkAtProxy());
    await click(page, "Log out owner");
    await until(async () => (await page.context().cookies()).length === 0);
    assertEquals(faults, []);
  },
);
