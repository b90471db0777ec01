/** Goal: a secret that is written into a pipeline reaches only those who may apply one, also after its removal. */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { AdminClient, DeadLetterClient } from "@conveyor/grpc";
import { tokenOf, tokensFor } from "../../fixtures/net/role_tokens.ts";
import { ctl } from "../../fixtures/process/ctl.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { DashboardLogin } from "../../fixtures/routers/dashboard_login.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";
import { until } from "../../fixtures/time/until.ts";

function shop(secret: string): string {
  const http = {
    url: `http://127.0.0.1:1/orders?key=${secret}`,
    headers: { Authorization: secret },
  };
  return JSON.stringify({
    id: "shop",
    stages: [{ id: "in", source: "shop" }, { id: "out", connector: { http } }],
    edges: ["in -> out"],
    dead_letter: { connector: { http } },
  });
}

Deno.test("a viewer gets no secret from a pipeline, its history, the dashboard or a backup's file", () =>
  inFolder(async (folder) => {
    const write = (name: string, text: string) =>
      Deno.writeTextFileSync(`${folder}/${name}`, text, { mode: 0o600 });
    write("tokens", tokensFor());
    write("node", tokenOf("node"));
    await using cluster = await RouterCluster.start(1, {}, [
      ...["--tokens-file", `${folder}/tokens`],
      ...["--node-token-file", `${folder}/node`],
      ...["--http-addr", "127.0.0.1:0"],
    ]);
    const run = (role: string, line: string) =>
      ctl([
        ...line.split(" "),
        ...["--router", cluster.urls[0], "--bearer-token", tokenOf(role)],
      ], { cwd: folder });
    const output = async (role: string, line: string): Promise<string> => {
      const { code, stdout, stderr } = await run(role, line);
      assertEquals(code, 0, stderr);
      return stdout;
    };
    for (const secret of ["marked1", "marked2"]) {
      write("shop.json", shop(secret));
      await output("operator", "apply -f shop.json");
    }
    for (const line of ["get shop", "history shop 1"]) {
      assertStringIncludes(await output("operator", line), "marked");
      const shown = await output("viewer", line);
      assert(!shown.includes("marked") && shown.includes("orders?***"), shown);
    }
    const dashboard = await cluster.nodes[0].dashboard();
    for (const role of ["viewer", "operator"]) {
      const login = await DashboardLogin.open(dashboard, tokenOf(role));
      for (const version of ["1", "2"]) {
        const file = { pipeline: "shop", version };
        const { text } = await login.ask("GET /api/file", file);
        assertStringIncludes(text, "orders?");
        assertEquals(text.includes("marked"), role === "operator", text);
      }
    }

    write("seen.yaml", await output("viewer", "get shop"));
    const { stderr } = await run("operator", "apply -f seen.yaml");
    assertStringIncludes(stderr, "which a viewer gets in its place");
    write("whole.yaml", await output("operator", "get shop"));
    await output("operator", "apply -f whole.yaml");

    await output("operator", "backup create monday");
    await output("operator", "backup download monday saved");
    assertStringIncludes(Deno.readTextFileSync(`${folder}/saved`), "marked2");
    assertEquals(Deno.statSync(`${folder}/saved`).mode & 0o077, 0);
  }));

Deno.test("a router without tokens shows secrets only to its owner", async () => {
  await using router = await EmbeddedRouter.start();
  await router.apply(shop("marked"));
  const seen = async (options = {}): Promise<boolean[]> => {
    await using admin = await AdminClient.connect(router.url);
    const answers = [
      await admin.getPipeline("shop", options),
      await admin.listPipelines(true, options),
    ];
    return answers.map((each) =>
      Deno.inspect(each, { depth: 9, strAbbreviateSize: 999 })
    ).map((text) => text.includes("orders") && text.includes("marked"));
  };
  assertEquals(await seen(), [true, true]);
  assertEquals(await seen({ metadata: { authorization: "None" } }), [
    false,
    false,
  ]);
  Deno.removeSync(`${router.folder}/data/owner.token`);
  assertEquals(await seen(), [false, false]);
});

Deno.test("the status has no written secret that a server quotes", async () => {
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    ({ headers, url }) =>
      new Response(`${[...headers.values(), url]} is wrong`, { status: 401 }),
  );
  await using router = await EmbeddedRouter.start();
  const http = {
    url: `http://127.0.0.1:${server.addr.port}/hooks/marked111?key=marked222`,
    headers: {
      Authorization: "Bearer marked333",
      Accept: "application/x-ndjson",
    },
  };
  const stages = [
    { id: "in", connector: { generate: { count: 1 } } },
    { id: "out", connector: { http } },
  ];
  await router.apply(
    JSON.stringify({ id: "shop", enabled: true, stages, edges: ["in -> out"] }),
  );
  await using admin = await AdminClient.connect(router.url);
  let trouble = "";
  await until(async () => {
    const { status } = await admin.getPipeline("shop");
    trouble = status?.stageStatuses.out?.trouble ?? "";
    return trouble.includes("401");
  });
  assertStringIncludes(trouble, "application/x-ndjson,");
  assertStringIncludes(trouble, "Bearer ***");
  assert(!trouble.includes("marked"), trouble);
  await admin.deletePipeline("shop", true);
});

Deno.test("a dead letter has no written secret that a server quotes", async () => {
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    ({ headers }) =>
      new Response(`${headers.get("authorization")} is wrong`, { status: 422 }),
  );
  await using router = await EmbeddedRouter.start();
  const url = `http://127.0.0.1:${server.addr.port}/`;
  const headers = { Authorization: "Bearer marked333" };
  const stages = [
    { id: "in", connector: { generate: { count: 1 } } },
    {
      id: "out",
      connector: { http: { url, headers } },
      on_error: "dead_letter",
    },
  ];
  await router.apply(
    JSON.stringify({ id: "shop", enabled: true, stages, edges: ["in -> out"] }),
  );
  await using letters = await DeadLetterClient.connect(router.url);
  let text = "";
  await until(async () => {
    const listed = await Array.fromAsync(letters.list({}));
    text = Deno.inspect(listed, { depth: 9, strAbbreviateSize: 999 });
    return listed.length > 0;
  });
  assertStringIncludes(text, "*** is wrong");
  assert(!text.includes("marked"), text);
});
