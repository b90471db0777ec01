/**
 * Goal: files and folders decide what a router runs, and a wrong file changes nothing. Method: routers
 * and `ctl` in their own processes.
 */
import { assertEquals, assertStringIncludes, fail } from "@std/assert";
import { AdminClient } from "../../../lib/pipelines/apply/admin_client.ts";
import { ClusterClient } from "../../../clients/cluster_client.ts";
import { DeadLetterClient } from "../../../clients/dead_letter_client.ts";
import { HistoryClient } from "../../../clients/history_client.ts";
import { tokenOf, tokensFor } from "../../fixtures/net/role_tokens.ts";
import { ctl } from "../../fixtures/process/ctl.ts";
import { freePorts } from "../../fixtures/process/free_ports.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { runServer } from "../../fixtures/process/server_process.ts";
import {
  HostedRouter,
  onLoopback,
} from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";

function pipeline(id: string, function_ = "{ file: word.ts }"): string {
  return `id: ${id}
enabled: true
stages:
  - { id: in, source: ${id} }
  - { id: say, function: ${function_} }
  - { id: out, connector: log }
edges: [in -> say -> out]
`;
}

const saying = (word: string) => `export default () => ({ text: "${word}" });`;

Deno.test("serve applies its folder at the start and on SIGHUP, and a wrong file leaves the running version alone", () =>
  inFolder(async (folder) => {
    const write = (name: string, text: string) =>
      Deno.writeTextFileSync(`${folder}/${name}`, text);
    write("a.yaml", pipeline("a"));
    write("word.ts", saying("one"));
    write("tokens", tokensFor());
    await using router = await HostedRouter.start({
      args: [
        folder,
        "--tokens-file",
        `${folder}/tokens`,
        "--raft-addr",
        "127.0.0.1:0",
      ],
    });
    const logged = (text: string, times: number) =>
      until(() =>
        router.process.lines.filter((line) => line.includes(text)).length ===
        times
      );
    const as = { bearerToken: tokenOf("operator") };
    const says = async (word: string) => {
      const before = router.logged.length;
      const token = ["--bearer-token", as.bearerToken];
      const pushed = await router.ctl(
        "push",
        "a",
        "-f",
        `${folder}/word.ts`,
        ...token,
      );
      assertEquals(pushed.code, 0, pushed.stderr);
      await until(() => router.logged.length > before);
      assertEquals(router.logged.at(-1), word);
    };

    // Only the file of a function changes, and a new pipeline appears.
    write("word.ts", saying("two"));
    write("b.yaml", pipeline("b"));
    router.process.signal("SIGHUP");
    await logged("Pipeline files applied", 2);
    await router.process.line(
      "Audit action=create pipeline=b version=1 by=serve /",
    );

    write("word.ts", "export default (");
    router.process.signal("SIGHUP");
    await logged("Pipeline file not applied", 2);
    await router.process.line("a.yaml:5: stages[1].function cannot work");
    write("a.yaml", "id: [");
    await router.restart();
    await logged("Pipeline file not applied", 1);
    await says("two");

    await using admin = await AdminClient.connect(router.url, as);
    await admin.disablePipeline("a");
    await using letters = await DeadLetterClient.connect(router.url, as);
    await letters.discard({ pipelineId: "a" }, { yes: true });
    await router.process.line(
      "action=letters discard discarded=0 pipeline=a by=operator",
    );
    await Array.fromAsync(letters.replay({ pipelineId: "a" }));
    await router.process.line(
      "letters replay settled=0 failed=0 pipeline=a by=operator",
    );
    await using history = await HistoryClient.connect(router.url, as);
    assertEquals(
      (await history.changes("a")).map(({ kind, author }) => [kind, author]),
      [
        ["disabled", "operator (127.0.0.1)"],
        ["updated", `serve ${folder}`],
        ["created", `serve ${folder}`],
      ],
    );
    await using cluster = await ClusterClient.connect(router.url, as);
    const address = `http://127.0.0.1:${freePorts(1)[0]}`;
    await cluster.addNode({ nodeId: 2n, address, learner: true });
    await router.process.line(
      `nodes add node=2 address=${address} by=operator`,
    );
    await cluster.removeNode(2n);
    await router.process.line("nodes remove node=2 by=operator");
  }));

Deno.test("serve exits with 64 if a wrong file leaves it without a pipeline", () =>
  inFolder(async (cwd) => {
    Deno.writeTextFileSync(`${cwd}/a.yaml`, "id: a\nstagez: []\n");
    const { code, stderr } = await runServer(
      ["a.yaml", "--listen-addr", "127.0.0.1:0", "--http-addr", "off"],
      { cwd, deno: onLoopback },
    );
    assertEquals(code, 64, stderr);
    assertStringIncludes(stderr, "a.yaml:2: stagez is not a field");
  }));

Deno.test("apply --prune removes nothing without consent, with --diff, or after a refusal", async () => {
  await using router = await HostedRouter.start();
  const write = (name: string, text: string) =>
    Deno.writeTextFileSync(`${router.folder}/${name}`, text);
  const ids = async () => {
    await using admin = await AdminClient.connect(router.url);
    return (await admin.listPipelines()).map(({ id }) => id).join();
  };
  write("word.ts", saying("one"));
  for (const id of "abc") write(`${id}.yaml`, pipeline(id));
  await router.ctl("apply", "-f", "a.yaml", "b.yaml");
  const prune = (...flags: string[]) =>
    router.ctl("apply", "-f", "c.yaml", "-f", "a.yaml", "--prune", ...flags);

  const unasked = await prune();
  assertEquals(
    [unasked.code, unasked.stdout],
    [64, 'pipeline "b" would be removed\n'],
  );
  write("word.ts", "export default (");
  const { stdout } = await prune("--diff", "--yes");
  assertStringIncludes(stdout, 'pipeline "c" would be created\n+id: c\n');
  assertStringIncludes(stdout, "\n+    function: export default (\n");
  assertStringIncludes(stdout, "\n+  - from_stage: in\n");
  const short = await prune("--diff", "--short");
  assertStringIncludes(short.stdout, "\n+  - in -> say -> out\n");
  assertStringIncludes((await prune("--short")).stderr, "it needs --diff");
  assertEquals((await prune("--yes")).code, 64);
  assertEquals(await ids(), "a,b");

  write("word.ts", saying("one"));
  assertEquals((await prune("--yes")).code, 0);
  assertEquals(await ids(), "a,c");
});

Deno.test("apply --dry-run refuses a function that does not load, without a router", () =>
  inFolder(async (cwd) => {
    Deno.writeTextFileSync(
      `${cwd}/a.yaml`,
      pipeline("a", '"export default 5"'),
    );
    const { code, stderr } = await ctl(["apply", "-f", ".", "--dry-run"], {
      cwd,
    });
    assertEquals(code, 64, stderr);
    assertStringIncludes(stderr, "a.yaml:5: stages[1].function cannot work");
  }));

Deno.test("serve names the grants that its file lacks, and runs it with them; resume and pause switch it", async () => {
  using folder = new OnceFolder();
  Deno.mkdirSync(`${folder.path}/in`);
  folder.write("in/a.jsonl", "1\n").write("out.jsonl", "").pipeline({
    read: {
      connector: { file: { path: "in/*.jsonl", record_type: "${env:TMPDIR}" } },
    },
    write: { connector: { file: { path: "out.jsonl" } } },
  });
  const address = `127.0.0.1:${freePorts(1)[0]}`;
  const serve = `serve p.yaml -l ${address} --http-addr off`;
  const { stderr } = await folder.run(
    `${serve} --connector-env OTHER --connector-dirs other`,
  );
  const [, flags] = /^To grant .* set: (.*)/m.exec(stderr) ?? fail(stderr);
  await using router = folder.start(`${serve} ${flags!.replaceAll("'", "")}`);
  await router.line('Pipeline is disabled: add "enabled: true"');
  const said = async (line: string) =>
    (await folder.run(`${line} p --router http://${address}`)).stdout;
  assertEquals(await said("resume"), 'pipeline "p" enabled\n');
  await until(() => folder.lines("out.jsonl").join() === "1");
  assertEquals(await said("pause --drain"), 'pipeline "p" disabled\n');
});
