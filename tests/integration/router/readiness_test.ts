/**
 * Goal: a router says "ready" only when it works, and follows its files. Method: single routers in their own
 * processes, with ports that are taken, secrets that are missing, and a folder that changes like a ConfigMap.
 */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { AdminClient } from "../../../lib/pipelines/apply/admin_client.ts";
import { SourceClient } from "../../../clients/source_client.ts";
import { RouterServer } from "../../../lib/router/router_server.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { numbers } from "../../fixtures/routers/router_setup.ts";
import { until } from "../../fixtures/time/until.ts";

const textAt = (url: string, init?: RequestInit) =>
  fetch(url, init).then((answer) => answer.text());

const post = (port: number) =>
  textAt(`http://127.0.0.1:${port}/`, { method: "POST", body: "{}" });

function hooks(id: string, port: number, stage = "connector: log"): string {
  return `id: ${id}
enabled: true
stages:
  - { id: in, connector: { http: { listen: "127.0.0.1:${port}" } } }
  - { id: next, ${stage} }
  - { id: out, connector: log }
edges: [in -> next, ${stage.startsWith("function") ? "next" : "in"} -> out]
`;
}

Deno.test("a router with --require-stages names what it lacks at its start, and stays ready after that", () =>
  inFolder(async (folder) => {
    const [port, http, secret] = [freePort(), freePort(), `${folder}/secret`];
    const sink =
      `connector: { http: { url: "http://127.0.0.1:1/", headers: { key: "\${file:${secret}}" } } }`;
    Deno.mkdirSync(`${folder}/files`);
    Deno.writeTextFileSync(`${folder}/files/a.yaml`, hooks("a", port));
    Deno.writeTextFileSync(
      `${folder}/files/b.yaml`,
      hooks("b", freePort(), sink),
    );
    Deno.writeTextFileSync(secret, "key");
    await using router = await HostedRouter.start({
      http: `127.0.0.1:${http}`,
      args: [`${folder}/files`, "--require-stages"],
    });
    const answer = () => textAt(`http://127.0.0.1:${http}/readyz`);
    const says = (text: string) =>
      until(async () => (await answer()).includes(text));
    await says("ready\n");
    assertEquals(await post(port), '{"accepted":1}');

    using taken = new DisposableStack();
    await router.restart("SIGKILL", () => {
      Deno.removeSync(secret);
      Deno.writeTextFileSync(`${folder}/files/a.yaml`, "id: [");
      taken.use(Deno.listen({ hostname: "127.0.0.1", port }));
    });
    await says(`cannot run stage "b/next": Cannot read \${file:${secret}}`);
    await router.process.line("The router has started");
    const saysReady = () =>
      router.process.lines.some((line) => line.includes("The router is ready"));
    assertEquals(saysReady(), false);
    Deno.writeTextFileSync(secret, "key");
    await says(
      `stage "a/in" is not open: Cannot listen on "127.0.0.1:${port}"`,
    );
    await using admin = await AdminClient.connect(router.url);
    await admin.disablePipeline("a");
    await says("ready\n");
    await until(saysReady);

    await admin.enablePipeline("a");
    await until(async () => !!(await router.stage("a", "in"))?.trouble);
    assertEquals(await answer(), "ready\n");
  }));

Deno.test("serve --watch follows a ConfigMap and the imports of a function, and reports a wrong file once", () =>
  inFolder(async (folder) => {
    const port = freePort();
    let version = 0;
    const publish = (
      word: string,
      file = hooks("a", port, "function: { file: say.ts }"),
    ) => {
      const files = {
        "a.yaml": file,
        "b.yaml":
          "{ id: b, enabled: true, stages: [{ id: in, source: b }, { id: out, connector: log }], edges: [in -> out] }",
        "say.ts":
          'import { text } from "./word.ts"; export default () => ({ text });',
        "word.ts": `export const text = "${word}";`,
      };
      const name = `..${++version}`;
      Deno.mkdirSync(`${folder}/${name}`);
      for (const [each, text] of Object.entries(files)) {
        Deno.writeTextFileSync(`${folder}/${name}/${each}`, text);
        if (version === 1) {
          Deno.symlinkSync(`..data/${each}`, `${folder}/${each}`);
        }
      }
      Deno.symlinkSync(name, `${folder}/..next`);
      Deno.renameSync(`${folder}/..next`, `${folder}/..data`);
    };
    publish("one");
    await using router = await HostedRouter.start({
      args: [folder],
      env: { CONVEYOR_WATCH: "true" },
    });
    await using admin = await AdminClient.connect(router.url);
    const count = (text: string) =>
      router.process.lines.filter((line) => line.includes(text)).length;
    const says = async (word: string) => {
      const before = router.logged.length;
      assertEquals(await post(port), '{"accepted":1}');
      await until(() => router.logged.length > before);
      assertStringIncludes(router.logged.at(-1)!, word);
    };
    await admin.disablePipeline("b");

    publish("two");
    await until(() => count("Pipeline files applied") === 2);
    await says("two");
    publish("three", "id: [");
    await router.process.line("Pipeline file not applied");
    await says("two");
    // The same files in another folder of the ConfigMap are the same pipeline.
    publish("two");
    await until(() => count("Pipeline files applied") === 3);
    assertEquals(count("Pipeline file not applied"), 1);
    assertEquals(count("Audit action=update"), 1);
    assertEquals((await admin.getPipeline("b"))?.config.enabled, false);
  }));

Deno.test("during its stop delay a router is not ready, and works on for open streams and new calls", () =>
  inFolder(async (dataDir) => {
    await using router = new RouterServer({
      grpcAddr: "127.0.0.1:0",
      httpAddr: "127.0.0.1:0",
      dataDir,
      settings: { stopDelayMs: 3_000 },
    });
    const { grpc, http } = await router.start(), port = freePort();
    await router.apply(
      `id: a
enabled: true
stages:
  - { id: in, source: numbers }
  - { id: hooks, connector: { http: { listen: "127.0.0.1:${port}" } } }
  - { id: out, connector: { file: { path: ${dataDir}/out.txt, format: text } } }
edges: [in -> out, hooks -> out]`,
    );
    await until(() =>
      post(port).then((text) => text.includes("accepted"), () => false)
    );
    await using admin = await AdminClient.connect(`http://${grpc}`);
    await using source = await SourceClient.connect(
      `http://${grpc}`,
      "numbers",
    );
    await source.push(numbers(1));

    void router.close();
    await until(async () =>
      await textAt(`http://${http}/readyz`) === "the router is draining\n"
    );
    const answer = await fetch(`http://127.0.0.1:${port}/`, {
      method: "POST",
      body: "last",
    });
    assertEquals(await answer.json(), { accepted: 1 });
    assertEquals(answer.headers.get("connection"), "close");
    await source.push(numbers(2, 2));
    assertEquals((await admin.getPipeline("a"))?.config.id, "a");
    assertEquals(
      Deno.readTextFileSync(`${dataDir}/out.txt`),
      "{}\n1\nlast\n2\n3\n",
    );
  }));
