/**
 * Goal: the log names the caller of each change. Method: an operator makes each change of
 * `audited_changes.ts` on real routers, by the command and in the dashboard.
 */
import {
  assert,
  assertEquals,
  assertMatch,
  assertStringIncludes,
} from "@std/assert";
import { CheckpointClient, RouterServer, SourceClient } from "@conveyor/grpc";
import { configureLog } from "../../../lib/base/log.ts";
import { readSource } from "../../../lib/pack/package_files.ts";
import { tokenOf, tokensFor } from "../../fixtures/net/role_tokens.ts";
import { ctl } from "../../fixtures/process/ctl.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { chain } from "../../fixtures/releases/pipelines.ts";
import {
  changes,
  dashboardChanges,
} from "../../fixtures/routers/audited_changes.ts";
import {
  advisedCommand,
  pickySink,
} from "../../fixtures/routers/picky_sink.ts";
import { numbers } from "../../fixtures/routers/router_setup.ts";
import { until } from "../../fixtures/time/until.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";

/** `held` selects a blocked record. */
async function changeInDashboard(origin: string, held: string): Promise<void> {
  const post = async (path: string, more: object) => {
    const headers = { origin, ...more };
    const answer = await fetch(`${origin}/api/${path}`, {
      method: "POST",
      headers,
    });
    const text = await answer.text();
    assert(answer.ok, text);
    return { headers: answer.headers, text };
  };
  const login = await post("login", {
    authorization: `Bearer ${tokenOf("operator")}`,
  });
  const cookie = login.headers.get("set-cookie")!.split(";")[0];
  const queries: Record<string, string> = { aside: held };
  for (const path of Object.keys(dashboardChanges)) {
    const query = queries[path] ?? "pipeline=rows";
    const { text } = await post(`${path}?${query}`, { cookie });
    if (path === "replay") queries.cancel = `replay=${JSON.parse(text).id}`;
  }
}

testOrSkip(
  postgresMissing,
  "the audit names the caller of each change",
  async () => {
    await using database = await PostgresServer.start();
    await using stack = new AsyncDisposableStack();
    const folder = stack.adopt(
      await Deno.makeTempDir(),
      (path) => Deno.remove(path, { recursive: true }),
    );
    const lines: string[] = [];
    configureLog({
      write: (line) => lines.push(...line.split("Audit action=").slice(1)),
    });
    stack.defer(configureLog);
    const access = { tokens: tokensFor(), nodeToken: tokenOf("node") };
    const routers: string[] = [];
    const start = async (nodeId: number) => {
      const { grpc, http } = await stack.use(
        new RouterServer({
          nodeId,
          grpcAddr: "127.0.0.1:0",
          httpAddr: "127.0.0.1:0",
          raftAddr: `127.0.0.1:${freePort()}`,
          dataDir: `${folder}/${nodeId}`,
          join: [...routers],
          settings: { access, drainTimeoutMs: 1 },
        }),
      ).start();
      routers.push(grpc);
      return `http://${http}`;
    };
    const attempt = (command: string) =>
      ctl([
        ...command.split(" "),
        "--router",
        routers.map((each) => `http://${each}`).join(),
        "--bearer-token",
        tokenOf("operator"),
      ]);
    const run = async (...commands: string[]) => {
      for (const command of commands) {
        const { code, stderr } = await attempt(command);
        assertEquals(code, 0, `${command}: ${stderr}`);
      }
    };
    const shows = (command: string, text: string) =>
      until(async () => (await attempt(command)).stdout.includes(text));
    const { url, sql } = database;
    const apply = async (id: string, source: object, sink: object) => {
      await Deno.writeTextFile(
        `${folder}/p.yaml`,
        JSON.stringify(chain(id, {
          in: { connector: { postgres: { url, ...source } } },
          out: { connector: { postgres: { url, ...sink } } },
        })),
      );
      await run(`apply -f ${folder}/p.yaml`);
    };
    await sql`create table t (n int primary key, at timestamptz not null)`;
    await sql`insert into t values (1, '2020-01-02')`;
    await sql`create table picky (n int primary key check (n < 0), at timestamptz)`;
    const dashboard = await start(1);

    await apply(
      "mirror",
      { tables: ["t"], existing_rows: true },
      { mirror: true, table: "copied.{{table}}" },
    );
    await shows("status mirror -o json", "following");
    await run("verify mirror --repair", "recopy mirror");
    // A cutover gets its line at its start, even if its checks then refuse it.
    await attempt("cutover mirror");
    assertMatch(
      (await attempt("letters set-aside mirror 1")).stderr,
      /a mirror needs every record/,
    );
    await run("disable mirror");

    // Two readers of one source change in one call.
    const readers = ["left", "right"].map((id) =>
      JSON.stringify(chain(id, {
        in: { source: "app" },
        out: { connector: { postgres: { url, table: "t" } } },
      }))
    );
    await Deno.writeTextFile(`${folder}/p.yaml`, readers.join("\n---\n"));
    await run(`apply -f ${folder}/p.yaml`, "disable left right");

    const query = { query: "select * from t", cursor: "at", key: ["n"] };
    await apply(
      "rows",
      { ...query, every: "1h" },
      { table: "picky", on_conflict: "error" },
    );
    await shows("letters", "rows");
    await attempt("letters replay --pipeline rows");
    const [job] = JSON.parse((await attempt("letters replays -o json")).stdout);
    await run(`letters cancel ${job.replay_id}`);

    await using picky = await pickySink(1, 2);
    const out = { sink: { url: picky.url } };
    await Deno.writeTextFile(
      `${folder}/p.yaml`,
      JSON.stringify(chain("held", { in: { source: "held" }, out })),
    );
    await run(`apply -f ${folder}/p.yaml`);
    await using source = await SourceClient.connect(
      `http://${routers[0]}`,
      "held",
      {
        bearerToken: tokenOf("source"),
      },
    );
    const pushed = source.push(numbers(2));
    const advised = () =>
      advisedCommand((...words) => attempt(words.join(" ")), "held");
    await run((await advised()).join(" "));
    const record = (await advised()).at(-1);
    await changeInDashboard(dashboard, `pipeline=held&record=${record}`);
    await pushed;
    await run("letters discard --pipeline held --yes", "delete held --force");

    await Deno.writeTextFile(
      `${folder}/p.yaml`,
      JSON.stringify({
        ...chain("kept", { in: { source: "kept" }, out }),
        buffer: { disk: { keep: "1h" } },
      }),
    );
    await run(
      `apply -f ${folder}/p.yaml`,
      "offsets reset kept/in --to earliest --only out --yes",
      "delete kept --force",
    );

    {
      await using checkpoints = await CheckpointClient.connect(
        `http://${routers[0]}`,
        { bearerToken: tokenOf("service") },
      );
      await checkpoints.saveCheckpoint({ serviceId: "counter" });
    }
    await run("checkpoints delete counter --yes");

    await apply(
      "rows",
      { ...query, every: "2h" },
      { table: "picky", on_conflict: "error" },
    );
    await run(
      "rollback rows",
      "trigger rows",
      "gaps accept rows",
      "disable rows",
      "offsets skip rows/in",
      "offsets reset rows/in --to 2020-01-01T00:00:00Z --yes",
      "offsets reset rows/in --to earliest --yes",
      "enable rows",
      "backup create b",
      `backup download b ${folder}/b`,
      "backup delete b",
      `backup restore --file ${folder}/b`,
    );
    await shows("letters", "rows");
    await start(2);
    await until(() => lines.some((line) => line.startsWith("nodes promote")));
    await run("nodes transfer 2", "nodes remove 1");
    routers.shift();
    await run("delete rows --force");

    const log = lines.join("\n");
    for (const [rpc, start] of Object.entries(changes)) {
      // A router that joins asks for its own seat.
      const caller = /AddNode|Promote/.test(rpc) ? "node" : "operator";
      const end = `by=${caller} (127.0.0.1)`;
      assert(
        lines.some((line) => line.startsWith(start) && line.endsWith(end)),
        `${rpc} is not in:\n${log}`,
      );
    }
    assertMatch(log, /^create pipeline=left .*\ncreate pipeline=right /m);
    for (const action of Object.values(dashboardChanges)) {
      const subject = action === dashboardChanges.cancel
        ? "replay="
        : "pipeline=(rows|held)";
      assertMatch(
        log,
        new RegExp(
          `^${action} .*${subject}.* by=operator \\(dashboard\\)$`,
          "m",
        ),
      );
    }
    for (const line of lines) {
      assertMatch(line, / by=(operator|node) \(/);
      assertStringIncludes(
        readSource("docs/tasks/git.md"),
        `\`${line.replace(/ \w+=.*/, "")}\``,
      );
    }
  },
);
