/**
 * Goal: a limited token never shows a name of another team, and its commands work on its own things. Method: each
 * name, error and record of the other team has a marker. Each command runs with each limited role, at the leader,
 * at a follower and through the team's sidecar. No leak checks: grpc-js may still be dialling the dead sidecar.
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import type { Role } from "../../../lib/core/net/access/roles.ts";
import { SidecarSecret } from "../../../lib/core/net/access/sidecar_secret.ts";
import { untriedCommands } from "../../fixtures/net/command_roles.ts";
import { ctlProcess } from "../../fixtures/process/ctl.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import type { Ended } from "../../fixtures/process/server_process.ts";
import {
  type Expected,
  foreignLines,
  limitedRoles,
  teamLines,
} from "../../fixtures/teams/team_lines.ts";
import { marker } from "../../fixtures/teams/team_pipelines.ts";
import { type TokenName, TwoTeams } from "../../fixtures/teams/two_teams.ts";
import { until } from "../../fixtures/time/until.ts";

const unchecked = { sanitizeOps: false, sanitizeResources: false };
/** JSON has bytes in base64, where the marker has one of three forms. */
const marked = new RegExp(`${marker}|emVicm|plYnJh|6ZWJyY`, "i");
const refusedCode = 77;

/** A busy machine can give the cluster short problems of its own. */
function isOpen(problem: object): boolean {
  return !("ended_at" in problem);
}

function assertUnmarked(text: string): void {
  assertEquals(text.split("\n").filter((line) => marked.test(line)), []);
}

/** Runs a command of the shop, which must succeed and must not show the marker. */
async function shown(
  teams: TwoTeams,
  line: string,
  url: string,
  name: TokenName = "shop-operator",
): Promise<string> {
  const { code, stdout, stderr } = await teams.run(name, line, url);
  assertEquals(code, 0, `${line}: ${stderr}`);
  assertUnmarked(stdout + stderr);
  return stdout;
}

function faultOf(
  { code, stdout, stderr }: Ended,
  role: Role,
  expected: Expected,
): string | undefined {
  const isServed = expected.roles.includes(role), text = stdout + stderr;
  const says = isServed || role === "operator"
    ? expected.says
    : /needs the role|is limited to/;
  if (marked.test(text)) return `shows the marker:\n${text}`;
  if (code !== (isServed ? expected.code ?? 0 : refusedCode)) {
    return `exits with ${code}:\n${text}`;
  }
  return says.test(text) ? undefined : `does not say ${says}:\n${text}`;
}

/** Runs all lines with all roles. It fails at the end, so that one run shows all faults. */
async function runAllLines(teams: TwoTeams, url: string): Promise<void> {
  const faults: string[] = [];
  for (const [plain, expected] of Object.entries(teamLines)) {
    const run = async (role: Role, line: string): Promise<void> => {
      const ended = await teams.run(`shop-${role}`, line, url);
      const fault = faultOf(ended, role, expected);
      if (fault) faults.push(`"${line}" of a ${role} ${fault}`);
    };
    await Promise.all([
      ...limitedRoles.map((role) => run(role, plain.replace("ROLE", role))),
      ...expected.roles.filter(() => expected.hasJson)
        .map((role) => run(role, `${plain} -o json`)),
    ]);
  }
  assert(faults.length === 0, faults.join("\n"));
}

async function handleLetters(teams: TwoTeams, url: string): Promise<void> {
  const run = (line: string) => shown(teams, line, url);
  const ids = async (): Promise<string[]> =>
    JSON.parse(await run("letters list -o json"))
      .map((letter: { dead_letter_id: string }) => letter.dead_letter_id);
  await teams.pushToEach("shop-source", "shop-claims");
  assertMatch(await run("letters"), /^shop-picky +out +\S+ +3$/m);
  const own = await ids();
  assertEquals(own.length, 3);
  for (const id of own) assertMatch(await run(`letters get ${id}`), /claims/);

  // Even the id of a foreign dead letter opens nothing.
  const foreign = JSON.parse(
    await teams.output("admin", "letters list -o json"),
  )
    .map((letter: { dead_letter_id: string }) => letter.dead_letter_id)
    .filter((id: string) => !own.includes(id));
  for (const id of foreign) {
    for (const verb of ["get", "replay"]) {
      const line = `letters ${verb} ${id}`;
      const { stderr } = await teams.run("shop-operator", line, url);
      assertMatch(stderr, /There is no dead letter/);
    }
  }
  assertMatch(await run(`letters discard ${foreign.join(" ")}`), /^0 dead/);

  teams.isPicky = false;
  assertMatch(await run(`letters replay ${own[0]}`), /^1 settled, 0 kept/m);
  assertMatch(await run("letters replay --all"), /^2 settled, 0 kept/m);
  assertMatch(await run("letters replays"), /shop-/);
  teams.isPicky = true;
  await teams.pushToEach("shop-source", "shop-claims");
  assertMatch(await run(`letters discard ${(await ids())[0]}`), /^1 dead/);
  assertMatch(await run("letters discard --all --yes"), /^2 dead/);
  assertEquals(await ids(), []);
}

/** Both teams read the source, and both call the service of the stage. */
async function tailPrice(teams: TwoTeams, url: string): Promise<void> {
  for (const flags of ["", " --json"]) {
    let isOver = false;
    const tailing = shown(teams, `tail price --limit 1${flags}`, url)
      .finally(() => isOver = true);
    const [records] = await Promise.all([
      tailing,
      until(async () => {
        await teams.pushToEach("shop-source", "shop-orders");
        return isOver;
      }),
    ]);
    assertMatch(records, /shop-orders/);
  }
}

/** What no command of the shop may change, as a token without limits sees it. */
async function foreignState(teams: TwoTeams): Promise<string[]> {
  const views = [
    ...["list", "letters list", "history zebra-paused", "history zebra-reader"],
    ...["offsets zebra-claims", "offsets zebra-notes", "backup list"],
  ];
  const texts = await Promise.all(views.map((it) => teams.output("admin", it)));
  return texts.flatMap((text) => text.replace(/ +/g, " ").split("\n"))
    .filter((row) => !row.includes("shop-"));
}

/** Tokens and the secrets of sidecars are 32 random bytes in base64url. */
function secretsIn(text: string): string[] {
  return (text.match(/(?<=conveyor_|^|[^\w-])[\w-]{43}(?![\w-])/g) ?? [])
    .filter((word) => /[A-Z]/.test(word) && /[a-z]/.test(word));
}

Deno.test(
  "the commands and metrics of a limited token show nothing of another team",
  unchecked,
  (t) =>
    inFolder(async (folder) => {
      assertEquals(untriedCommands(Object.keys(teamLines)), []);
      await using stack = new AsyncDisposableStack();
      const teams = await TwoTeams.start(folder, stack);
      const full = (line: string) => teams.output("admin", line);
      const { urls, nodes } = teams.cluster;
      const leader = Number(/^(\d) .* leader/im.exec(await full("nodes"))![1]);
      const places = Object.entries({
        "the leader": urls[leader - 1]!,
        "a follower": urls[leader % 3]!,
        "the sidecar": await teams.sidecar.url(),
      });
      await until(async () =>
        /zebra-stuck.*the zebra is away/.test(await full("problems"))
      );

      await t.step("the problems of others raise no alarm", async () => {
        assertMatch(await full("problems"), /sidecar zebra-dead/);
        await Promise.all(places.map(async ([, url]) => {
          await shown(teams, "status --check", url, "shop-viewer");
          const problems = await shown(teams, "problems -o json", url);
          assertEquals(JSON.parse(problems).filter(isOpen), []);
        }));
        await shown(teams, "status --rate", urls.join());
        // These records become dead letters of the other team.
        const push = "push shop-notes -f rows.jsonl --fail-on-dead-letters";
        await shown(teams, push, urls.join());
        await teams.pushFirst("shop-source", "shop-notes");
        await teams.pushFirst("shop-source", "shop-orders");
        await teams.pushFirst("shop-source", "shop-carts");
      });

      const before = await foreignState(teams);
      await teams.loseFeed();
      for (const [place, url] of places) {
        await t.step(
          `dead letters at ${place}`,
          () => handleLetters(teams, url),
        );
        await t.step(`a tail at ${place}`, () => tailPrice(teams, url));
      }

      await teams.pushToEach("shop-source", "shop-claims");
      await until(async () =>
        /conveyor disable shop-pulled zebra/.test(await full("problems"))
      );
      for (const [place, url] of places) {
        await t.step(`all commands at ${place}`, () => runAllLines(teams, url));
      }

      await t.step("the metrics", async () => {
        const routers = nodes.map(({ process }) => process);
        for (const process of [...routers, teams.sidecar]) {
          for (const role of limitedRoles) {
            const response = await teams.metrics(`shop-${role}`, process);
            const text = await response.text();
            assertUnmarked(text);
            assertEquals(response.ok, ["viewer", "operator"].includes(role));
            if (response.ok) assertMatch(text, /pipeline="shop-main"/);
          }
        }
        for (const router of routers) {
          assertMatch(
            await (await teams.metrics("admin", router)).text(),
            marked,
          );
        }
      });

      await t.step("a refused push ends at once", async () => {
        const args = ["push", "other", "-f", "rows.jsonl"];
        await Promise.all(places.map(async ([, url]) => {
          const env = {
            CONVEYOR_ROUTER: url,
            CONVEYOR_BEARER_TOKEN: teams.tokenOf("shop-source"),
            // A push that retried would outlast the job.
            CONVEYOR_TIMEOUT_MS: "3600000",
          };
          const { code, stderr } = await ctlProcess(args, { cwd: folder, env });
          teams.outputs.push(stderr);
          assertEquals(code, refusedCode, stderr);
          assertMatch(stderr, /"shop-source" is limited to shop-\*.*"other"/);
        }));
      });

      await t.step("the things of the other team are unchanged", async () => {
        for (const [, url] of places) {
          for (const line of foreignLines) {
            const { code, stderr } = await teams.run(
              "shop-operator",
              line,
              url,
            );
            assertEquals(code, refusedCode, `${line}: ${stderr}`);
          }
        }
        assertEquals(await foreignState(teams), before);
      });

      await t.step("a token without limits shows the marker", async () => {
        const lines = [
          ...["list", "status", "problems", "services", "letters"],
          ...["letters list", "problems shop-pulled", "trace shop-notes 1"],
          ...["apply -f shop-copies.yaml --dry-run", "pause shop-main"],
          ...["history zebra-named"],
        ];
        for (const line of lines) {
          const { stdout, stderr } = await teams.run("admin", line);
          assertMatch(stdout + stderr, marked, `${line}: ${stdout}${stderr}`);
        }
      });

      await t.step("no log and no output has a token or a secret", () => {
        const samples = `${new SidecarSecret().text} ${teams.tokenOf("admin")}`;
        assertEquals(secretsIn(samples).length, 2);
        const logs = teams.processes.flatMap((it) => [it.stdout, ...it.lines]);
        assertEquals([...logs, ...teams.outputs].flatMap(secretsIn), []);
      });
    }),
);
