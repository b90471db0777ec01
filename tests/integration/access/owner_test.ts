/**
 * Goal: a router without tokens shows its records and files only to its owner, who takes no further step.
 * Method: real routers and a real second user. A call with `authorization: None` reads no file, as `grpcurl` reads none.
 */
import {
  assert,
  assertEquals,
  assertMatch,
  assertStringIncludes,
} from "@std/assert";
import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";
import {
  AdminClient,
  DeadLetterClient,
  RouterServer,
  type RouterSettings,
  Sidecar,
  SourceClient,
} from "@conveyor/grpc";
import { TailClient } from "../../../clients/tail_client.ts";
import { Code, ConveyorError } from "../../../lib/base/errors.ts";
import { ownerKey } from "../../../lib/base/metadata_keys.ts";
import {
  helloFrame,
  readFrame,
} from "../../../lib/core/cluster/consensus/raft_frame.ts";
import type { Hello } from "../../../lib/core/cluster/consensus/transport.ts";
import { commandLevel } from "../../../lib/core/cluster/state/command_levels.ts";
import { ownerTrailer } from "../../../lib/core/net/access/owner_file.ts";
import { newRouterSecret } from "../../../lib/core/net/access/router_secret.ts";
import { Channel } from "../../../lib/core/net/channel.ts";
import { onlyItem } from "../../../lib/core/net/only_item.ts";
import { RpcServer } from "../../../lib/core/net/rpc/server.ts";
import {
  backupService,
  clusterService,
  foundingService,
  lettersService,
  placementService,
  raftService,
  recordTailService,
  sidecarDataService,
  sparesService,
} from "../../../proto/services.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { helloOf } from "../../fixtures/consensus/raft_stream.ts";
import { ctl, ctlFromSources } from "../../fixtures/process/ctl.ts";
import { freePorts } from "../../fixtures/process/free_ports.ts";
import { runServer } from "../../fixtures/process/server_process.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { chainOf, on } from "../../fixtures/routers/chains.ts";
import { dashboardLink } from "../../fixtures/routers/dashboard_login.ts";
import { pickySink } from "../../fixtures/routers/picky_sink.ts";
import { until } from "../../fixtures/time/until.ts";

const tokenless = { metadata: { authorization: "None" } };
const salary = "91000";

/** Routers whose folders every user may read. Each has a dead letter with the salary. */
async function startSite(size = 1, settings: RouterSettings = {}) {
  await using stack = new AsyncDisposableStack();
  const folder = Deno.realPathSync(Deno.makeTempDirSync());
  stack.defer(() => Deno.remove(folder, { recursive: true }));
  Deno.chmodSync(folder, 0o755);
  const rafts = freePorts(size).map((port) => `127.0.0.1:${port}`);
  const peers = Object.fromEntries(rafts.map((raft, at) => [at + 1, raft]));
  const routers = rafts.map((raftAddr, at) =>
    new RouterServer({
      nodeId: at + 1,
      grpcAddr: "127.0.0.1:0",
      httpAddr: "127.0.0.1:0",
      dataDir: `${folder}/${at + 1}`,
      ...size > 1 && { raftAddr, peers },
      settings: { drainTimeoutMs: 1, ...settings },
    })
  );
  const sink = stack.use(await pickySink(Number(salary)));
  stack.defer(async () => {
    await Promise.all(routers.map((router) => router.close()));
  });
  const [{ http }] = await Promise.all(routers.map((it) => it.start()));
  Deno.chmodSync(`${folder}/1`, 0o755);
  const { url } = routers[0];
  await stack.use(await AdminClient.connect(url)).apply(
    chainOf("payroll", [
      { source: "payroll" },
      { sink: { url: sink.url }, on_error: "dead_letter" },
    ]),
  );
  for (const router of routers) {
    await using source = await SourceClient.connect(router.url, "payroll");
    await source.push([{ text: salary }]).catch(() => {});
  }
  const parts = stack.move();
  return {
    folder,
    routers,
    rafts,
    url,
    origin: `http://${http}`,
    [Symbol.asyncDispose]: () => parts.disposeAsync(),
  };
}

async function connect(url: string): Promise<Channel & AsyncDisposable> {
  const channel = await Channel.connect(url);
  return Object.assign(channel, { [Symbol.asyncDispose]: channel.close });
}

function test(name: string, fn: () => Promise<void>): void {
  Deno.test({ name, sanitizeOps: false, sanitizeResources: false, fn });
}

testOrSkip(
  Deno.uid() === 0 ? undefined : "Only root can act as another user",
  "another user gets the status, but no record, backup, link or default grant",
  async () => {
    await using site = await startSite();
    const { folder, url } = site;
    const save = (id: string, ...stages: object[]) => {
      const parts = [{ source: id }, ...stages];
      Deno.writeTextFileSync(`${folder}/${id}.yaml`, chainOf(id, parts));
      Deno.chmodSync(`${folder}/${id}.yaml`, 0o644);
      return `apply -f ${folder}/${id}.yaml`;
    };
    const log = { connector: "log" }, code = "export default (r) => r";
    const open = ["status", "list", save("plain", { sink: "mine" })];
    const closed = [
      "letters list",
      "letters discard --pipeline payroll --yes",
      // A tail that is let in never ends, unless the router then refuses its condition.
      "tail payroll/s0 --where (",
      "backup create b",
      "dashboard",
      "nodes add 2 http://127.0.0.1:1",
      save("file", on("file", { path: `${folder}/out.jsonl` })),
      save("host", { sink: { url: "http://127.0.0.1:1" } }),
      save("env", { function: { code, secrets: { a: "${env:HOME}" } } }, log),
    ];
    const { stdout, stderr } = await runServer([...open, ...closed], {
      package: fileURLToPath(new URL("../../../", import.meta.url)),
      script: "tests/fixtures/process/other_user.ts",
      env: { CONVEYOR_ROUTER: url },
    });
    assert(stdout, stderr);
    const outcomes = JSON.parse(stdout);
    for (const [at, line] of [...open, ...closed].entries()) {
      const { code, said } = outcomes[at];
      assertEquals(code, open.includes(line) ? 0 : 77, `${line}: ${said}`);
      if (code !== 0) assertMatch(said, /owner\.token.*Permission denied/s);
    }
    assert(!stdout.includes(salary));

    const asOwner = (line: string) =>
      ctl([...line.split(" "), "--router", url]);
    const { stdout: listed } = await asOwner("letters list -o json");
    assertStringIncludes(listed, salary);
    for (const line of ["backup create b", "dashboard", closed.at(-3)!]) {
      const { code, stderr } = await asOwner(line);
      assertEquals(code, 0, stderr);
    }
  },
);

for (const size of [1, 2]) {
  test(`the routers' own calls and each call for records need the token, with ${size} routers`, async () => {
    await using site = await startSite(size);
    const { runStep, checkStages, callStage, getKeys } =
      placementService.methods;
    for (const { url } of site.routers) {
      await using channel = await connect(url);
      for (
        const method of [
          clusterService.methods.propose,
          clusterService.methods.addNode,
          clusterService.methods.removeNode,
          clusterService.methods.transferLeadership,
          sparesService.methods.keepSpares,
          runStep,
          checkStages,
          callStage,
          getKeys,
          sidecarDataService.methods.setAsideHere,
          recordTailService.methods.getStageErrors,
          lettersService.methods.get,
          backupService.methods.restoreSnapshot,
        ]
      ) {
        const call = channel.unary(method, {}, tokenless);
        await rejection(call, Code.PermissionDenied);
      }
      const metadata = { authorization: `Bearer ${newRouterSecret()}` };
      await rejection(
        channel.unary(runStep, {}, { metadata }),
        Code.Unavailable,
      );
    }
  });
}

test("a whole cluster takes no Raft stream of a caller without a member's secret", async () => {
  await using site = await startSite(2);
  await using first = await connect(`http://${site.rafts[0]}`);
  await using second = await connect(`http://${site.rafts[1]}`);
  const status = async (channel: Channel) =>
    (await channel.unary(clusterService.methods.status, {})).message;
  const { clusterId, nodes } = await status(first);
  const member = (at: number) =>
    helloOf(1e9, {
      clusterId,
      nodeId: at + 1,
      storeId: nodes[at].storeId,
      level: commandLevel,
    });
  // An admitted stream ends with its only frame, without an error.
  const send = (channel: Channel, hello: Hello, timeoutMs = 60_000) =>
    channel.stream(raftService.methods.exchange, onlyItem(helloFrame(hello)), {
      timeoutMs,
    });
  const refused = (hello: Hello, code: Code, timeoutMs?: number) =>
    rejection(Array.fromAsync(send(first, hello, timeoutMs)), code);

  const address = `http://127.0.0.1:${freePorts(1)[0]}`;
  const newcomer = { ...member(1), nodeId: 9, address, memberAt: 1e9 };
  await refused(newcomer, Code.NotFound);
  const recovered = { ...newcomer, clusterId: `${clusterId}+1` };
  await refused(recovered, Code.PermissionDenied);
  for await (const frame of send(second, member(0))) {
    const copied = { ...readFrame(frame).hello!, stream: 1e9 };
    await refused(copied, Code.DeadlineExceeded, 1_000);
    break;
  }
  await site.routers[1].apply(chainOf("on", [{ source: "on" }, { sink: "s" }]));
});

test("a router joins the founders only if it can read the owner's token", async () => {
  const folder = Deno.makeTempDirSync();
  await using stack = new AsyncDisposableStack();
  stack.defer(() => Deno.remove(folder, { recursive: true }));
  const [founder, further] = freePorts(2).map((port) => `127.0.0.1:${port}`);
  const start = (address: string) =>
    stack.use(
      new RouterServer({
        grpcAddr: "127.0.0.1:0",
        httpAddr: "",
        raftAddr: address,
        advertiseAddr: address,
        founders: [founder],
        dataDir: `${folder}/${address.split(":")[1]}`,
        settings: { drainTimeoutMs: 1 },
      }),
    ).start();
  await start(founder);
  await using channel = await connect(`http://${founder}`);
  const request = { address: `http://${further}` };
  const call = channel.unary(foundingService.methods.join, request, tokenless);
  await rejection(call, Code.PermissionDenied);
  await start(further);

  // A founder needs no token, but a running one keeps its place.
  const { greet, join } = foundingService.methods;
  const { run } = (await channel.unary(greet, {})).message;
  const again = { address: `http://${founder}`, run, level: commandLevel };
  const { message } = await rejection(
    channel.unary(join, again, { ...tokenless, retry: { maxAttempts: 1 } }),
    Code.Aborted,
  );
  assertStringIncludes(message, "node 1 answers at this address");
});

test("the grants of the flags need no token, and the others do", async () => {
  const hosts = ["127.0.0.1"];
  await using site = await startSite(1, { connectors: { hosts } });
  await using admin = await AdminClient.connect(site.url);
  const apply = (id: string, sink: object) =>
    admin.apply(chainOf(id, [{ source: id }, sink]), tokenless);
  await apply("host", { sink: { url: "http://127.0.0.1:1" } });
  const { message } = await rejection(
    apply("file", on("file", { path: `${site.folder}/out.jsonl` })),
    Code.PermissionDenied,
  );
  assertMatch(message, /stage "s1".*--connector-dirs=.*owner\.token/);
});

test("the waiver opens the records, and no file is written", async () => {
  await using site = await startSite(1, { access: { tokensDisabled: true } });
  await using letters = await DeadLetterClient.connect(site.url);
  assertEquals((await Array.fromAsync(letters.list({}, tokenless))).length, 1);
  assert(!existsSync(`${site.folder}/1/owner.token`));
});

test("a client reads the new token after a restart, and uploads a backup", async () => {
  await using site = await startSite();
  const dataDir = `${site.folder}/1`, grpcAddr = new URL(site.url).host;
  await using channel = await connect(site.url);
  const { createSnapshot, streamSnapshot, uploadSnapshot } =
    backupService.methods;
  await channel.unary(createSnapshot, { snapshotId: "b" });
  const chunks = await Array.fromAsync(
    channel.stream(streamSnapshot, onlyItem({ snapshotId: "b" })),
  );
  await site.routers[0].close();
  assert(!existsSync(`${dataDir}/owner.token`));

  await using again = new RouterServer({ grpcAddr, httpAddr: "", dataDir });
  await again.start();
  const retry = { maxAttempts: 100 };
  await channel.unary(backupService.methods.listSnapshots, {}, { retry });
  const sent = ReadableStream.from(chunks);
  const [uploaded] = await Array.fromAsync(
    channel.stream(uploadSnapshot, sent),
  );
  assert(uploaded.snapshotId);
});

test("a server that names another file gets no token", async () => {
  await using site = await startSite();
  const path = `${site.folder}/1/owner.token`;
  const [token] = Deno.readTextFileSync(path).split("\n");
  const seen: unknown[] = [];
  let trailer = "";
  await using server = new RpcServer({}, () => {}).add(lettersService, {
    get(_, { metadata }) {
      seen.push(metadata.authorization);
      throw new ConveyorError(Code.PermissionDenied, "Send it", {
        metadata: { [ownerKey]: [trailer] },
      });
    },
  });
  const url = `http://${await server.listen("127.0.0.1:0")}`;
  const other = `${site.folder}/secret`;
  Deno.writeTextFileSync(other, `secret\n${url}\n`);
  await using channel = await connect(url);
  const get = () =>
    channel.unary(lettersService.methods.get, { deadLetterId: "none" });

  trailer = ownerTrailer("secret", other);
  await rejection(get(), Code.PermissionDenied);
  // A tunnel can lead to a router that has the same path on its machine.
  trailer = ownerTrailer("another", path);
  await rejection(get(), Code.PermissionDenied);
  // A proxy passes the refusal on, and only the router gets the second call.
  trailer = ownerTrailer(token, path);
  await rejection(get(), Code.NotFound);
  await rejection(get(), Code.NotFound);
  assertEquals(seen, Array(4).fill(undefined));
});

test("a cluster and its sidecar need no file of each other, and lend no rights", async () => {
  await using site = await startSite(2);
  const { routers, url, folder } = site;
  Deno.removeSync(`${folder}/2/owner.token`);
  await using sink = await pickySink();
  await using sidecar = new Sidecar({
    sidecarId: "pod",
    routers: [url],
    grpcAddr: "127.0.0.1:0",
    services: [
      { name: "own", type: "source" },
      { name: "store", url: sink.url },
    ],
  });
  const pod = `http://${(await sidecar.start()).grpc}`;
  await routers[0].apply(
    chainOf("own", [{ source: "own" }, { sink: "store" }]),
  );

  const { stdout } = await ctl(["letters", "list", "-o", "json"], {
    env: { CONVEYOR_ROUTER: pod },
  });
  assertEquals(JSON.parse(stdout).length, 2);

  await using tails = await TailClient.connect(pod);
  const request = { pipelineId: "own", stageId: "s0" };
  const answered = new Set<string>();
  for await (const { nodeId, sidecarId, error } of tails.tail(request)) {
    assert(!error, error);
    if (answered.add(sidecarId || `${nodeId}`).size === 3) break;
  }

  await using toPod = await connect(pod);
  const record = { pipelineId: "own", recordName: "none" };
  const { getBlockedHere, setAsideHere } = sidecarDataService.methods;
  await rejection(toPod.unary(setAsideHere, record), Code.PermissionDenied);
  await rejection(
    toPod.unary(getBlockedHere, { recordName: "any" }),
    Code.PermissionDenied,
  );
  // Each router and the sidecar answer the router that asks for the owner.
  await rejection(
    toPod.unary(lettersService.methods.setAside, record),
    Code.NotFound,
  );

  // A channel repeats no call of this kind, and it sends no header at all.
  const tail = { ...recordTailService.methods.tail, kind: "bidi" } as const;
  for (const each of [pod, ...routers.map((it) => it.url)]) {
    await using channel = await connect(each);
    for (const thisRouterOnly of [true, false]) {
      const asked = onlyItem({ ...request, thisRouterOnly });
      const first = channel.stream(tail, asked).next();
      await rejection(first, Code.PermissionDenied);
    }
  }
});

test("the dashboard shows records only after a link, which logs in once", async () => {
  await using site = await startSite();
  const get = async (path: string, cookie = "") => {
    const answer = await fetch(site.origin + path, { headers: { cookie } });
    return `${answer.status} ${await answer.text()}`;
  };
  const closed = ["letters", "download", "errors", "file", "records"];
  for (const route of closed) {
    const said = await get(`/api/${route}?pipeline=payroll&stage=s1`);
    assertMatch(said, /^403 Log in with "conveyor dashboard --router \S+"/);
  }
  assertMatch(await get("/api/session"), /"mayRead":true/);

  const link = await dashboardLink(site.url);
  const first = await fetch(link, { redirect: "manual" });
  await first.text();
  const cookie = first.headers.get("set-cookie")!.split(";")[0];
  await until(async () =>
    (await get("/api/download?pipeline=payroll", cookie)).includes(salary)
  );
  assertMatch(await get(link.slice(site.origin.length)), /^401 .*was used/);
  assertMatch(await get("/login"), /^401/);
});

test("a sidecar with only its own token shows no records to another user", async () => {
  await using site = await startSite(1, { access: { tokensDisabled: true } });
  await using sidecar = new Sidecar({
    sidecarId: "pod",
    routers: [site.url],
    grpcAddr: "127.0.0.1:0",
    services: [{ name: "own", type: "source" }],
    settings: { access: { nodeToken: "own-token" } },
  });
  await using channel = await connect(`http://${(await sidecar.start()).grpc}`);
  const ask = (authorization: string) =>
    channel.unary(
      recordTailService.methods.getStageErrors,
      { pipelineId: "own", stageId: "s0" },
      { metadata: { authorization } },
    );
  await rejection(ask("None"), Code.PermissionDenied);
  await ask("Bearer own-token");
});

test("a program with narrow permissions works with the flag that its error names", async () => {
  await using site = await startSite();
  const run = (...flags: string[]) =>
    ctlFromSources(["letters", "list", "--router", site.url], {
      deno: ["--no-prompt", "--ignore-env", "--allow-net=127.0.0.1", ...flags],
    });
  const { stderr } = await run();
  assertStringIncludes(stderr, "--allow-read=");
  const after = await run(/--allow-read=\S+/.exec(stderr)![0]);
  assertEquals(after.code, 0, after.stderr);
});
