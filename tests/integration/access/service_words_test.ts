/** Goal: only a caller that may see records gets the words of a service. Method: real routers, with and without tokens. */
import {
  assert,
  assertEquals,
  assertMatch,
  assertStringIncludes,
} from "@std/assert";
import {
  AdminClient,
  Code,
  ConveyorError,
  HealthStatus,
  RegistryClient,
  ServiceType,
  Sidecar,
  SourceClient,
} from "@conveyor/grpc";
import { serveSink } from "@conveyor/grpc/connector";
import { configureLog } from "../../../lib/base/log.ts";
import { ownerKey } from "../../../lib/base/metadata_keys.ts";
import { Channel } from "../../../lib/core/net/channel.ts";
import { onlyItem } from "../../../lib/core/net/only_item.ts";
import {
  adminService,
  sidecarDataService,
  traceService,
} from "../../../proto/services.ts";
import { tokenOf, tokensFor } from "../../fixtures/net/role_tokens.ts";
import { pipelineThrough } from "../../fixtures/net/team_tokens.ts";
import { ctl } from "../../fixtures/process/ctl.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { TextLineStream } from "../../fixtures/process/text_lines.ts";
import { ownerHeaders } from "../../fixtures/routers/dashboard_login.ts";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";
import { numbers, RouterSetup } from "../../fixtures/routers/router_setup.ts";
import { until } from "../../fixtures/time/until.ts";

configureLog({ level: "ERROR" });
const unchecked = { sanitizeOps: false, sanitizeResources: false };
const stranger = { metadata: { authorization: "None" } };
const words = 'timeout in group "oncology"';
const lines = ["status", "status pay -o json", "problems", "trace pay 1"];

function refusingSink() {
  return serveSink(() => {
    throw new ConveyorError(Code.Unavailable, words);
  }, { address: "127.0.0.1:0", signals: false });
}

function textOf(answer: unknown): string {
  return Deno.inspect(answer, { depth: 9, strAbbreviateSize: 999 });
}

function payFile(url: string): string {
  return `{ id: pay, enabled: true, edges: [in -> out],
    stages: [{ id: in, source: pay }, { id: out, sink: { url: "${url}" } }] }`;
}

Deno.test(
  "a viewer gets the code of an error, and a typo delays no revocation",
  unchecked,
  () =>
    inFolder(async (folder) => {
      const allow = (text: string) =>
        Deno.writeTextFile(`${folder}/tokens`, text);
      await allow(tokensFor());
      await Deno.writeTextFile(`${folder}/node`, tokenOf("node"));
      await using sink = await refusingSink();
      await Deno.writeTextFile(`${folder}/pay.yaml`, payFile(sink.url));
      await using cluster = await RouterCluster.start(1, {}, [
        ...["--tokens-file", `${folder}/tokens`],
        ...["--node-token-file", `${folder}/node`],
      ]);
      const as = async (role: "viewer" | "operator", line: string) => {
        const { stdout, stderr } = await ctl([
          ...line.split(" "),
          ...["--router", cluster.urls[0]!, "--bearer-token", tokenOf(role)],
        ]);
        return stdout + stderr;
      };
      await as("operator", `apply -f ${folder}/pay.yaml`);
      await using source = await SourceClient.connect(cluster.urls, "pay", {
        bearerToken: tokenOf("source"),
      });
      source.push(numbers(1)).catch(() => {});
      for (const line of lines) {
        await until(async () =>
          (await as("operator", line)).includes("oncology")
        );
        let text = "";
        // A record that is in a call has no reason.
        await until(async () =>
          (text = await as("viewer", line)).includes("UNAVAILABLE")
        );
        assertStringIncludes(text, "UNAVAILABLE, timeout (only an operator");
        assert(!text.includes("oncology"), text);
      }

      await allow(`${tokensFor(["node", "operator", "source"])}veiwer x\n`);
      await until(async () =>
        /line 4.*Correct the line/s.test(await as("operator", "problems"))
      );
      assertMatch(await as("viewer", "status"), /not in the tokens file/);
      await Deno.remove(`${folder}/tokens`);
      await until(async () =>
        /cannot be read.*Restore the file/s.test(
          await as("operator", "problems"),
        )
      );
      await allow(tokensFor());
      await until(async () =>
        !/Correct the line|Restore the file/.test(
          await as("operator", "problems"),
        )
      );
      assertStringIncludes(await as("viewer", "status"), "pay");
    }),
);

Deno.test(
  "without tokens, only the owner gets the words of an error",
  unchecked,
  async () => {
    await using sink = await refusingSink();
    await using setup = await RouterSetup.start({ drainTimeoutMs: 1 });
    const run = (...args: string[]) => ctl([...args, "--router", setup.url]);
    await Deno.writeTextFile(`${setup.dataDir}/pay.yaml`, payFile(sink.url));
    assertEquals(
      (await run("apply", "-f", `${setup.dataDir}/pay.yaml`)).code,
      0,
    );
    const channel = await Channel.connect(setup.url);
    setup.own({ [Symbol.asyncDispose]: async () => await channel.close() });
    const { getPipeline, getClusterStatus, listPipelines } =
      adminService.methods;
    // The router asks for the owner's token only if it has something to hide.
    const asking = {
      metadata: { authorization: "None", [ownerKey]: "wanted" },
    };
    await channel.unary(listPipelines, {}, asking);
    await channel.unary(getClusterStatus, {}, asking);
    await channel.unary(getClusterStatus, { problems: {} }, asking);
    (await setup.source("pay")).push(numbers(1)).catch(() => {});
    for (const line of lines) {
      await until(async () =>
        (await run(...line.split(" "))).stdout.includes("oncology")
      );
    }
    const { getActivity } = sidecarDataService.methods;
    for (
      const answer of [
        await channel.unary(getPipeline, { pipelineId: "pay" }, stranger),
        await channel.unary(getClusterStatus, { problems: {} }, stranger),
        await channel.unary(getActivity, {}, stranger),
        await channel.unary(getActivity, { problems: {} }, stranger),
      ]
    ) {
      const text = textOf(answer);
      assert(text.includes("UNAVAILABLE") && !text.includes("oncology"), text);
    }
  },
);

Deno.test(
  "without tokens, only the owner gets the health message of a service",
  unchecked,
  async () => {
    await using setup = await RouterSetup.start();
    await using registry = await RegistryClient.connect(setup.url);
    await using watcher = await RegistryClient.connect(setup.url);
    await using other = await RegistryClient.connect(setup.url);
    const serviceId = "store-1";
    const { registrationId } = await registry.register({
      identity: { serviceId, name: "store", serviceType: ServiceType.Sink },
    });
    // These streams begin before the service has any words.
    const [own, strange] = [{}, stranger].map((options) =>
      watcher.watchServices({}, options)[Symbol.asyncIterator]()
    );
    await Promise.all([own!.next(), strange!.next()]);
    const status = HealthStatus.Degraded, part = { status, message: words };
    const health = { ...part, components: { disk: part } };
    await Array.fromAsync(
      registry.heartbeats(onlyItem({ serviceId, registrationId, health })),
    );
    const all = { includeUnhealthy: true };
    assertStringIncludes(textOf(await own!.next()), "oncology");
    assertStringIncludes(textOf(await registry.listServices(all)), "oncology");
    await Deno.remove(`${setup.dataDir}/owner.token`);
    const late = other.watchServices()[Symbol.asyncIterator]();
    for (
      const answer of [
        await strange!.next(),
        await registry.listServices(all, stranger),
        await late.next(),
        await other.listServices(all),
      ]
    ) {
      const text = textOf(answer);
      assert(
        text.includes("timeout (only") && !text.includes("oncology"),
        text,
      );
    }
    for (const watch of [own, strange, late]) await watch!.return!();
  },
);

Deno.test(
  "without tokens, a sidecar gives the words of an error only to its routers",
  unchecked,
  async () => {
    await using sink = await refusingSink();
    await using setup = await RouterSetup.start({ drainTimeoutMs: 1 });
    await using sidecar = new Sidecar({
      sidecarId: "pod",
      routers: setup.url,
      grpcAddr: "127.0.0.1:0",
      httpAddr: "",
      services: [
        { name: "pay", type: "source" },
        { name: "store", type: "sink", url: sink.url },
      ],
      settings: { drainTimeoutMs: 1 },
    });
    await using admin = await AdminClient.connect(setup.url);
    await admin.createPipeline(pipelineThrough("pay", "pay", "store"));
    const pod = `http://${(await sidecar.start()).grpc}`;
    await using source = await SourceClient.connectToSidecar(pod, "pay");
    source.push(numbers(1)).catch(() => {});
    for (const line of lines) {
      await until(async () =>
        (await ctl([...line.split(" "), "--router", setup.url])).stdout
          .includes("oncology")
      );
    }
    const channel = await Channel.connect(pod);
    setup.own({ [Symbol.asyncDispose]: async () => await channel.close() });
    const { getActivity } = sidecarDataService.methods;
    const record = { sourceId: "pay", sequenceNumber: 1n, local: true };
    for (
      const ask of [
        () => channel.unary(getActivity, {}, stranger),
        () => channel.unary(getActivity, { problems: {} }, stranger),
        () => channel.unary(traceService.methods.traceRecord, record, stranger),
      ]
    ) {
      let text = "";
      await until(async () =>
        (text = textOf(await ask())).includes("UNAVAILABLE")
      );
      assert(!text.includes("oncology"), text);
    }
  },
);

Deno.test(
  "without tokens, each router shows its owner the words that another one got",
  unchecked,
  async () => {
    await using sink = await refusingSink();
    await using cluster = await RouterCluster.start(3, {}, [
      "--http-addr",
      "127.0.0.1:0",
    ]);
    await using admin = await AdminClient.connect(cluster.urls);
    await admin.apply(payFile(sink.url));
    await using source = await SourceClient.connect(cluster.urls[1]!, "pay");
    source.push(numbers(1)).catch(() => {});
    await until(async () =>
      (await ctl(["problems", "--router", cluster.urls[2]!])).stdout.includes(
        "oncology",
      )
    );
    const headers = await ownerHeaders(cluster.urls[2]!);
    const live = `${await cluster.nodes[2]!
      .dashboard()}api/live?view=pipeline&pipeline=pay`;
    const events = (await fetch(live, { headers })).body!
      .pipeThrough(new TextDecoderStream()).pipeThrough(new TextLineStream());
    for await (const event of events) {
      const [, reason] =
        /"troubles":\[\{"reason":"(.*?)","places"/.exec(event) ?? [];
      if (reason) return assertStringIncludes(reason, "timeout in group");
    }
    throw new Error("The page has shown no trouble");
  },
);
