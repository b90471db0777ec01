/**
 * Goal: no failure shows a value, a key or a secret to a caller without the right to see records. Method: each of
 * them has a marker, and each kind of source, stage, buffer, sink and mirror fails with words that quote it. Then each call,
 * page, metric and command is read, at a router without tokens, and at the same router with tokens. The same
 * is read at a sidecar. No leak checks: the producers still wait for their records at the end.
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import {
  AdminClient,
  CheckpointClient,
  DeadLetterClient,
} from "@conveyor/grpc";
import { configureLog } from "../../../lib/base/log.ts";
import { connectors } from "../../../lib/connectors/connectors.ts";
import {
  readCalls,
  readCommands,
  type Reader,
  readMetrics,
  readPages,
} from "../../fixtures/leaks/all_reads.ts";
import {
  type FailingPipeline,
  failingPipelines,
  prepareData,
} from "../../fixtures/leaks/failing_pipelines.ts";
import { quotingServers } from "../../fixtures/leaks/quoting_servers.ts";
import { sendRequests, startPod } from "../../fixtures/leaks/senders.ts";
import { tokenOf, tokensFor } from "../../fixtures/net/role_tokens.ts";
import { teamToken, teamTokens } from "../../fixtures/net/team_tokens.ts";
import { ctl } from "../../fixtures/process/ctl.ts";
import { freePorts } from "../../fixtures/process/free_ports.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { mysqlMissing, MySqlServer } from "../../fixtures/servers/mysql.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { marker } from "../../fixtures/teams/team_pipelines.ts";
import { until } from "../../fixtures/time/until.ts";

configureLog({ level: "ERROR" });
/** JSON has bytes in base64, where the marker has one of three forms. */
const marked = new RegExp(`.{0,80}(${marker}|emVicm|plYnJh|6ZWJyY).{0,40}`);
const hidden = /only an operator sees the whole error/;

/** Their clients do not quote these servers, so only their secrets have the marker. */
const unquoted = /-(kafka|nats)$/;
/** Its error names only a rule, so only its record has the marker. */
const rules = { "sink-stdout": /JSON/ };

/** Commands only print what the calls give, so they are run for a few pipelines. */
const samples = ["mirror-postgres", "sink-http", "letter-refused", "sidecar"]
  .map((kind) => `shop-${kind}`);

function textOf(answer: unknown): string {
  return Deno.inspect(answer, { depth: 9, strAbbreviateSize: Infinity });
}

/** The command also asks the sidecars. */
async function statusOf(
  url: string,
  id: string,
  token?: string,
): Promise<string> {
  const login = token ? ["--bearer-token", token] : [];
  return (await ctl(["status", id, "--router", url, ...login])).stdout;
}

/** The preview of this edit asks the server of the buffer, which fails. */
async function withoutBuffer(url: string): Promise<object> {
  await using admin = await AdminClient.connect(url);
  const { config } = (await admin.getPipeline("shop-buffer-draining"))!;
  return { ...config, buffer: undefined };
}

/** Waits until each pipeline has failed, and an operator reads the marker in its failure. */
async function untilAllFail(
  url: string,
  pipelines: readonly FailingPipeline[],
  options: { readonly bearerToken?: string },
): Promise<void> {
  await using admin = await AdminClient.connect(url, options);
  await using letters = await DeadLetterClient.connect(url, options);
  const seen = new Map<string, string>();
  const hasFailed = async ({ kind, id }: FailingPipeline): Promise<boolean> => {
    const { stageStatuses, mirrors } = (await admin.getPipeline(id))!.status;
    const failures = [
      ...kind === "sidecar"
        ? [await statusOf(url, id, options.bearerToken)]
        : [],
      ...Object.values(stageStatuses).map(({ trouble }) => trouble),
      ...Object.values(mirrors).flatMap(({ tables }) => tables)
        .map(({ waitsFor }) => waitsFor),
      ...(await Array.fromAsync(letters.list({ pipelineId: id })))
        .map(({ errorMessage }) => errorMessage),
    ].join(" ");
    seen.set(kind, failures);
    const words = unquoted.test(kind) ? /Kafka|NATS/ : rules[kind] ?? marked;
    return words.test(failures);
  };
  let open = pipelines;
  await until(async () => {
    const failed = await Promise.all(open.map(hasFailed));
    open = open.filter((_, at) => !failed[at]);
    return open.length === 0;
  }, { pollMs: 1_000, progress: () => open.length }).catch((cause) => {
    const rows = open.map(({ kind }) => `${kind}: ${seen.get(kind)}`);
    throw new Error(`No failure has the marker:\n${rows.join("\n")}`, {
      cause,
    });
  });
  await using checkpoints = await CheckpointClient.connect(url, options);
  await until(async () => {
    const cursor = await checkpoints.checkpoint("shop-letter-refused/in");
    return marked.test(new TextDecoder().decode(cursor?.data));
  });
}

/** Fails at the end, so that one run shows all leaks. Returns all that was read. */
async function readAll(
  reader: Reader,
  pod: Omit<Reader, "token">,
  ids: readonly string[],
  edit: object,
): Promise<Map<string, string>> {
  const atPod = { ...pod, token: reader.token };
  const ofPod = [
    ...await readCalls(atPod, ["shop-sidecar"]),
    ...await readMetrics(atPod),
  ];
  const answers = new Map([
    ...ofPod.map(([asked, text]) => [`sidecar: ${asked}`, text] as const),
    ...await readCalls(reader, ids, [edit]),
    ...await readPages(reader, ids),
    ...await readCommands(reader, samples),
  ]);
  const leaks = [...answers].flatMap(([asked, text]) => {
    const [found] = marked.exec(text) ?? [];
    return found ? [`${JSON.stringify(asked)} shows ${textOf(found)}`] : [];
  });
  assert(leaks.length === 0, leaks.join("\n"));
  return answers;
}

/** The reader has got the status, and not only refusals. */
function assertServed(answers: ReadonlyMap<string, string>): void {
  const id = "shop-mirror-postgres";
  assertMatch(answers.get(`conveyor status ${id}`)!, hidden);
  assertMatch(answers.get("conveyor problems")!, hidden);
  const page = answers.get(`GET /api/live view=pipeline&pipeline=${id}`)!;
  assertMatch(JSON.parse(page).view.mirrors[0].tables.rows[0].waitsFor, hidden);
  assertMatch(answers.get("GET /metrics")!, /pipeline="shop-sink-http"/);
  const calls = [...answers].filter(([asked]) => /GetPipeline /.test(asked));
  assert(calls.some(([, text]) => hidden.test(text)));
  assertMatch(answers.get("conveyor status shop-sidecar")!, hidden);
}

/** The preview has asked the server of the buffer. */
function assertPreviewed(answers: ReadonlyMap<string, string>): void {
  assert(answers.values().some((text) => text.includes("may hold records")));
}

async function readerOf(router: HostedRouter, token?: string): Promise<Reader> {
  const [, http] = /http=(\S+)/.exec(await router.process.line("http="))!;
  return { url: router.url, dashboard: `http://${http}/`, token };
}

testOrSkip(
  postgresMissing ?? mysqlMissing("mariadb"),
  "no failure shows a value, a key or a secret to a viewer or a stranger",
  (t) =>
    inFolder(async (folder) => {
      await using stack = new AsyncDisposableStack();
      const postgres = stack.use(await PostgresServer.start());
      const mysql = stack.use(await MySqlServer.start("mariadb"));
      await prepareData(folder, postgres, mysql);
      const [http, otlp] = freePorts(2).map((port) => `127.0.0.1:${port}`);
      const places = { postgres: postgres.url, mysql: mysql.url, http, otlp };
      const servers = await quotingServers(stack);
      const pipelines = failingPipelines(folder, servers, places);
      const ids = pipelines.map(({ id }) => id);
      const start = (...args: string[]) =>
        HostedRouter.start({
          cwd: folder,
          http: "127.0.0.1:0",
          env: { AWS_EC2_METADATA_DISABLED: "true" },
          args: [
            ...["--connector-dirs", folder, "--connector-hosts", "127.0.0.1"],
            ...args,
          ],
        });

      await t.step("each role of each connector fails here", () => {
        const kinds = pipelines.map(({ kind }) => kind);
        const missing = connectors.flatMap((connector) =>
          ["source", "lookup", "sink"].filter((role) => connector[role])
            .map((role) => `${role}-${connector.name}`)
        ).filter((kind) => !kinds.includes(kind));
        assertEquals(missing, []);
      });

      let edit = {};
      const isStored = await t.step(
        "a stranger at a router without tokens",
        async () => {
          await using router = await start();
          await router.apply(
            pipelines.map(({ file }) => JSON.stringify(file)).join("\n---\n"),
          );
          servers.power.isOn = true;
          await using senders = new AsyncDisposableStack();
          const pod = await startPod(senders, router.url, servers.sink);
          await sendRequests(senders, places);
          await untilAllFail(router.url, pipelines, {});
          edit = await withoutBuffer(router.url);
          await Deno.remove(`${folder}/data/owner.token`);
          assertServed(await readAll(await readerOf(router), pod, ids, edit));
        },
      );

      if (!isStored) return;

      await Deno.writeTextFile(`${folder}/node`, tokenOf("node"));
      const tokens = tokensFor() + teamTokens("shop") + teamTokens("hr");
      await Deno.writeTextFile(`${folder}/tokens`, tokens);
      await using router = await start(
        ...["--tokens-file", "tokens", "--node-token-file", "node"],
      );
      await using senders = new AsyncDisposableStack();
      const pod = await startPod(senders, router.url, servers.sink, {
        tokens,
        nodeToken: tokenOf("sidecar"),
        sourceToken: tokenOf("source"),
      });
      await sendRequests(senders, places);
      const operator = { bearerToken: tokenOf("operator") };
      await untilAllFail(router.url, pipelines, operator);
      const readers = {
        "a viewer": tokenOf("viewer"),
        "a viewer of the team": teamToken("shop", "viewer"),
        "an operator of another team": teamToken("hr", "operator"),
        "a source": tokenOf("source"),
        "a service of the team": teamToken("shop", "service"),
        "a stranger at a router with tokens": undefined,
      };
      for (const [name, token] of Object.entries(readers)) {
        await t.step(name, async () => {
          const answers = await readAll(
            await readerOf(router, token),
            pod,
            ids,
            edit,
          );
          if (name.startsWith("a viewer")) assertServed(answers);
          if (name === "a viewer") assertPreviewed(answers);
        });
      }
    }),
  { sanitizeOps: false, sanitizeResources: false },
);
