/**
 * Goal: docs/tasks/system.md takes a new user from an empty folder to three machines, and through a bad deploy and a
 * lost machine. Method: the package is installed, and each machine is a network namespace with an empty HOME. The
 * test types the page's blocks, and counts them. This needs npm's registry.
 */
import {
  assert,
  assertEquals,
  assertMatch,
  assertStringIncludes,
} from "@std/assert";
import { readSource } from "../../../lib/pack/package_files.ts";
import { sectionsOf } from "../../fixtures/manual/recipe.ts";
import {
  type Machine,
  Machines,
  machinesMissing,
  startQuiet,
} from "../../fixtures/net/machines.ts";
import { withPrefix } from "../../fixtures/package/npm_prefix.ts";
import { packInto } from "../../fixtures/package/tarballs.ts";
import { type Job, Shell } from "../../fixtures/process/shell.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { until } from "../../fixtures/time/until.ts";

const sections = sectionsOf(readSource("docs/tasks/system.md"));
const ssh = `ssh() { (cd "../$1" && "\${@:2}"); }\n`;

function blocksIn(heading: string, language = "sh"): string[] {
  const block = new RegExp(`(?<=\`\`\`${language}\n)[^]*?(?=\n *\`\`\`)`, "g");
  return sections.get(heading)!.match(block)!;
}

/** The commands of a section, each on one line. */
function commandsIn(heading: string): string[] {
  return blocksIn(heading).join("\n").replaceAll("\\\n", "").split("\n");
}

/** A user with a shell on each machine. */
class User {
  typed = 0;
  /** The variables of the shell on the laptop. */
  readonly exported: Record<string, string> = {};

  constructor(readonly installed: Record<string, string>) {}

  /** The command must succeed. Returns both its outputs. */
  async type(machine: Machine, command: string): Promise<string> {
    this.typed++;
    const [, name, value] = /^export (\w+)=(.*)/.exec(command) ?? [];
    if (name) this.exported[name] = value!;
    return await machine.output(`${ssh}exec 2>&1\n${command}`, {
      ...this.#variables(machine),
      ...this.exported,
    });
  }

  start(machine: Machine, command: string, isLaptop = false): Promise<Job> {
    this.typed++;
    const variables = this.#variables(machine);
    return startQuiet(machine, `env ${command}`, {
      ...variables,
      ...isLaptop && this.exported,
    });
  }

  edit(machine: Machine, file: string, old: string | RegExp, text: string) {
    this.typed++;
    const before = Deno.readTextFileSync(`${machine.folder}/${file}`);
    const after = before.replace(old, () => text);
    assert(after !== before, `${file} lacks ${old}`);
    machine.write(file, after);
  }

  #variables({ folder }: Machine): Record<string, string> {
    const home = `${folder}.home`;
    Deno.mkdirSync(home, { recursive: true });
    return {
      ...this.installed,
      HOME: home,
      DENO_DIR: `${home}/.cache/deno`,
      NPM_CONFIG_OFFLINE: "true",
      CONVEYOR_TIMEOUT_MS: "60000",
    };
  }
}

async function shows(job: Job, text: string): Promise<void> {
  await until(() => job.output().includes(text)).catch((cause) => {
    throw new Error(`Missing "${text}" in:\n${job.output()}`, { cause });
  });
}

async function onLaptop(user: User, laptop: Machine): Promise<void> {
  const [init, install, dev] = commandsIn("On your laptop");
  await user.type(laptop, init!);
  await user.type(laptop, install!);
  const job = await user.start(laptop, dev!);
  for (const line of blocksIn("On your laptop", "text")[0]!.split("\n")) {
    for (const part of line.split("…")) await shows(job, part);
  }
  assertEquals(user.typed, 3);
  assertMatch(await user.type(laptop, "npm test"), /pass 2\n.*fail 0/);

  user.edit(laptop, "catalog.ts", "450", "500");
  await shows(job, "2 x tea, 1000 cents");
  user.edit(laptop, "Procfile", "node mail.ts", "deno run -A mail.ts");
  user.edit(laptop, "mail.ts", "Receipt:", 'Receipt${"Deno" in globalThis}:');
  await shows(job, "Receipttrue:");
  const { code, output } = await job.end("SIGINT");
  assertEquals([code, output.match(/.*(ERROR|Exited).*/g)], [0, null], output);
  assertEquals(await laptop.listeners(), []);
}

testOrSkip(
  machinesMissing ?? postgresMissing,
  "one page leads from a laptop to three machines, through a bad deploy and a lost machine",
  async () => {
    await using database = await PostgresServer.start();
    await database.sql`create role ada login password 'secret'`;
    await database.sql`create database shop owner ada`;
    await using closing = new AsyncDisposableStack();
    const shop = closing.adopt(database.clientOf("shop"), (sql) => sql.end());
    await using machines = await Machines.start();
    const installed = await withPrefix();
    const tarball = await packInto(`${machines.folder}/conveyor`);
    await new Shell(`${machines.folder}/conveyor`, installed)
      .output(`npm install -g ./${tarball}`);
    const [laptop, server, spare, ...hosts] = await Array.fromAsync(
      [9, 8, 4, 1, 2, 3],
      (number) => machines.add(number),
    ) as [Machine, Machine, Machine, Machine, Machine, Machine];
    await server.forward(5432, database.port);
    const user = new User(installed);
    await onLaptop(user, laptop);

    user.typed = 0;
    const packets = await machines.record();
    const heading = "On three machines";
    const [access, token, copy, router, services, ...last] = commandsIn(
      heading,
    ) as [string, string, string, string, string, ...string[]];
    user.edit(
      laptop,
      "orders.yaml",
      /^edges.*/m,
      blocksIn(heading, "yaml")[0]!,
    );
    for (const line of [access, token, copy]) await user.type(laptop, line);
    const advice = await user.type(
      laptop,
      `${router.split(" ")[0]} conveyor apply --dry-run -f orders.yaml`,
    );
    const [grants] = /--connector-env.*/.exec(advice)!;
    assertStringIncludes(router, grants.replaceAll("'", ""));
    const startOn = (host: Machine, command: string) =>
      user.start(
        host,
        command.replace(/(?<=addr |HOST=)10\.0\.0\.1/, host.address),
      );
    const routers = await Array.fromAsync(hosts, (it) => startOn(it, router));
    const served = await Array.fromAsync(hosts, (it) => startOn(it, services));
    for (const job of routers) await shows(job, "The router is ready");
    for (const job of served) await shows(job, "The services are ready");
    const [exporting, apply, list, produce] = last;
    await user.type(laptop, exporting!);
    assertEquals(
      await user.type(laptop, apply!),
      'pipeline "orders" created\n',
    );
    assertEquals((await user.type(laptop, list!)).match(/ yes$/gm)!.length, 9);
    const producer = await user.start(laptop, produce!, true);
    assert(user.typed <= 15, `${user.typed} commands`);

    const settled = () => producer.output().match(/\S+(?= is settled)/g) ?? [];
    const goesOn = async (): Promise<void> => {
      const count = settled().length;
      await until(() => settled().length >= count + 2);
      const ids = settled();
      const rows = await shop`select id from orders where cents = 1000`;
      assert(new Set(rows.map(({ id }) => id)).isSupersetOf(new Set(ids)));
    };
    await goesOn();
    assert(served.some((job) => job.output().includes("1000 cents")));
    assert(packets().length > 100_000 && !packets().includes("unit_cents"));

    const deploy = async (old: string, text: string): Promise<void> => {
      user.edit(laptop, "price.ts", old, text);
      await user.type(laptop, copy);
      for (const [at, host] of hosts.entries()) {
        assertEquals((await served[at]!.end("SIGINT")).code, 0);
        served[at] = await startOn(host, services);
        await shows(served[at], "The services are ready");
      }
    };
    await deploy("= record.json;", "= record.json.order;");
    const [problems] = commandsIn("A bad deploy");
    await until(async () =>
      /price\.ts:\d/.test(await user.type(laptop, problems!))
    );
    await deploy("= record.json.order;", "= record.json;");
    await goesOn();

    await hosts[2].output("ip link set eth0 down");
    await Promise.all([routers[2]!.end("SIGKILL"), served[2]!.end("SIGKILL")]);
    await goesOn();
    const moved = (text: string) => text.replaceAll("10.0.0.3", spare.address);
    await user.type(laptop, copy.replace(/in [^;]+/, `in ${spare.address}`));
    await shows(await startOn(spare, moved(router)), "The router is ready");
    await shows(await startOn(spare, moved(services)), "services are ready");
    const nodes = () => user.type(laptop, "conveyor nodes");
    const [lost] = /^\d+(?= +\S+10\.0\.0\.3:)/m.exec(await nodes())!;
    await user.type(
      laptop,
      commandsIn("A lost machine")[0]!.replace("3", lost),
    );
    const isWhole = async () =>
      (await nodes()).match(/ (leader|follower) +(yes|true) /gi)?.length === 3;
    for (const at of [0, 1]) {
      assertEquals((await routers[at]!.end("SIGINT")).code, 0);
      routers[at] = await startOn(hosts[at]!, moved(router));
      await shows(routers[at], "The router is ready");
      await until(isWhole);
    }
    await user.type(laptop, moved(exporting!));
    assertEquals(
      await user.type(laptop, "conveyor letters list -o json"),
      "[]\n",
    );
    // The new router votes, so the cluster survives the next loss.
    await routers[0]!.end("SIGKILL");
    await goesOn();
    assertEquals(producer.output().match(/.*was refused.*/g), null);
  },
);
