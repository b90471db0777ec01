/** What the four services of each language must pass: `check-service`, a run of `once`, and kills behind nginx. */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { SourceClient } from "../../../clients/source_client.ts";
import { blockUnder, root } from "../../fixtures/manual/manual_blocks.ts";
import { weatherCsv } from "../../fixtures/manual/weather.ts";
import { Nginx, nginxMissing } from "../../fixtures/net/nginx.ts";
import { freePort, freePorts } from "../../fixtures/process/free_ports.ts";
import { runServer } from "../../fixtures/process/server_process.ts";
import type { Job } from "../../fixtures/process/shell.ts";
import {
  HostedRouter,
  onLoopback,
} from "../../fixtures/routers/hosted_router.ts";
import { line, RouterSetup } from "../../fixtures/routers/router_setup.ts";
import { checkService } from "../../fixtures/services/checked.ts";
import type {
  LanguageProject,
  Role,
} from "../../fixtures/services/language_project.ts";
import { until } from "../../fixtures/time/until.ts";
import { accessFolderStep } from "./access_folder.ts";
import { leavesDeadRouter } from "./dead_router.ts";

/** In the order of their ports in the pipeline. */
export const roles: readonly Role[] = ["source", "transform", "lookup", "sink"];
const pipeline = Deno.readTextFileSync(`${root}docs/languages/weather.yaml`);
const advice: Record<string, string> = {
  rain: "take an umbrella",
  snow: "wear boots",
};

const csvLines = Deno.readTextFileSync(weatherCsv).trim().split("\n");

export const days = csvLines.slice(1)
  .map((line) => line.split(","))
  .map(([date, precipitation, celsius, , , weather]) => ({
    date: date!,
    precipitation: Number(precipitation),
    temp_max: Number(celsius),
    weather: weather!,
  }));
type Day = typeof days[number];

export const linesOf = (all: readonly Day[]) =>
  all.map((day) => `${JSON.stringify(day)}\n`).join("");

/** The services of a project that is built. */
export class Services implements AsyncDisposable {
  readonly ports = new Map(roles.map((role) => [role, freePort()]));
  readonly #project: LanguageProject;
  readonly #jobs = new Map<Role, Job>();

  constructor(project: LanguageProject) {
    this.#project = project;
  }

  /** Kills the service if it runs, and starts it. */
  async restart(role: Role): Promise<void> {
    await this.#jobs.get(role)?.end("SIGKILL");
    const port = this.ports.get(role)!;
    const file = { source: "days.jsonl", sink: "wet.jsonl" }[role as string] ??
      "";
    const command = `${
      this.#project.language.command(role)
    } 127.0.0.1:${port} ${file}`;
    this.#jobs.set(role, await this.#project.start(command, port));
  }

  /** The manual's pipeline. `urlOf` gets the port of a service. */
  pipeline(urlOf: (port: number) => string): string {
    return pipeline.replace(
      /http:\/\/127\.0\.0\.1:5006(\d)/g,
      (_, at) => urlOf(this.ports.get(roles[at]!)!),
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const job of this.#jobs.values()) await job.end("SIGKILL");
  }
}

/** Runs the commands on the page of the project's language, with other ports. They also build the project. */
export async function runPage(project: LanguageProject): Promise<void> {
  const ports = freePorts(roles.length);
  const moved = (text: string) =>
    text.replace(/:5006(\d)/g, (_, at) => `:${ports[at]}`);
  const commands = await blockUnder(
    `docs/tasks/${project.language.name.toLowerCase()}.md`,
    "Run all four roles",
  );
  project.write("weather.yaml", moved(pipeline));
  await project.shell.output(
    `trap 'kill $(jobs -p)' EXIT\n${moved(commands)}`,
  );
  const dates = (all: Written[]) => all.map(({ day }) => day.date);
  assertEquals(written(project).length, 623);
  assertEquals(dates(written(project)), dates(days.flatMap(expected)));
  project.write("wet.jsonl", "");
}

export async function weatherSteps(
  t: Deno.TestContext,
  project: LanguageProject,
): Promise<void> {
  await using services = new Services(project);
  project.write("days.jsonl", linesOf(days));
  await Promise.all(roles.map((role) => services.restart(role)));
  const emptySink = async (): Promise<void> => {
    project.write("wet.jsonl", '{"half a line');
    await services.restart("sink");
  };
  const once = async (): Promise<string> => {
    project.write(
      "weather.yaml",
      services.pipeline((port) => `http://127.0.0.1:${port}`),
    );
    const { stderr } = await runServer(["once", "weather.yaml"], {
      script: "clients/ctl/conveyor.ts",
      deno: onLoopback,
      cwd: project.folder,
    });
    return stderr;
  };

  await accessFolderStep(t, project);
  await t.step("check-service passes each service", async () => {
    for (const [role, port] of services.ports) {
      const line =
        `127.0.0.1:${port} -f ${project.folder}/days.jsonl --metadata weather=rain`;
      const careful = await checkService(line);
      assertEquals([careful.roles, careful.wrong], [[role], []]);
      assertEquals(project.read("wet.jsonl"), "");
      const { wrong, unchecked } = await checkService(`${line} --allow-writes`);
      assertEquals([...wrong, ...unchecked], [], role);
    }
  });

  await t.step(
    "once runs the days through them, and refuses a bad line",
    async () => {
      await emptySink();
      project.write("days.jsonl", `${linesOf(days)}no day\n`);
      assertStringIncludes(
        await once(),
        "1462 read, 623 written, 838 filtered, 1 refused",
      );
      assertEquals(written(project), days.flatMap(expected));
    },
  );

  await t.step(
    "a record above 4 MiB passes, and so do 70 lines of 1 MB",
    async () => {
      await emptySink();
      const large = days.slice(0, 71).map((day, at) => ({
        ...day,
        precipitation: at % 35 === 0 ? 1 : 0,
        image: "x".repeat(at === 35 ? 5e6 : 1e6),
      }));
      project.write("days.jsonl", linesOf(large));
      assertStringIncludes(await once(), "71 read, 3 written, 68 filtered");
      assertEquals(written(project), large.flatMap(expected));
    },
  );

  await t.step("two producers push fresh events at once", async () => {
    await using setup = await RouterSetup.start();
    const stored = await setup.store();
    await (await setup.admin()).createPipeline(line("store"));
    const { host } = new URL(setup.url);
    const push = `${project.language.command("producer")} ${host} numbers`;
    await project.shell.output(
      `seq 0 19 | ${push} & seq 20 39 | ${push}; wait $!`,
    );
    assertEquals(stored.toSorted((a, b) => a - b), [...Array(40).keys()]);
  });

  // Python's steps are in the gate, so its wait for the pings is in python_failures_test.ts.
  if (project.language.name !== "Python") {
    await t.step(
      "the producer leaves a dead router",
      () => leavesDeadRouter(project),
    );
  }

  await t.step({
    name:
      "behind nginx, no record is lost or changed when each process is killed",
    ignore: nginxMissing() !== undefined,
    fn: async () => {
      await emptySink();
      await survivesKills(project, services);
    },
  });
}

/** In each round, more than nginx's 1 MiB is pulled and pushed, and one process is killed meanwhile. */
async function survivesKills(
  project: LanguageProject,
  services: Services,
): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const proxies = new Map<number, string>(), routerPort = freePort();
  for (const port of [routerPort, ...services.ports.values()]) {
    const nginx = await Nginx.start(
      `location / { grpc_pass grpc://127.0.0.1:${port}; }`,
    );
    proxies.set(port, stack.use(nginx).url);
  }
  for (const [role, port] of services.ports) {
    const { roles, wrong } = await checkService(proxies.get(port)!);
    assertEquals([roles, wrong], [[role], []]);
  }
  const down = await checkService(proxies.get(routerPort)!);
  assertEquals([down.roles, down.wrong.length], [[], 1]);
  assertStringIncludes(down.wrong[0]!, "502");
  project.write("days.jsonl", "");
  const router = stack.use(await HostedRouter.start({ port: routerPort }));
  await router.apply(
    services.pipeline((port) => proxies.get(port)!).replace(
      "edges: [",
      "  - { id: pushed, source: pushed }\nedges: [pushed -> wet, ",
    ),
  );
  const producer = stack.use(
    await SourceClient.connect(proxies.get(routerPort)!, "pushed"),
  );
  const size = () => Deno.statSync(`${project.folder}/wet.jsonl`).size;
  const pulled: Day[] = [], pushed: Day[] = [];
  for (const victim of [...roles, "router"] as const) {
    const more = (way: string) =>
      days.map((day) => ({
        ...day,
        date: `${victim} ${way} ${day.date}`,
        note: "x".repeat(800),
      }));
    const before = size();
    pulled.push(...more("pulled"));
    project.write("days.jsonl", linesOf(pulled));
    const pushing = producer.pushAll(
      more("pushed").map((day) => ({
        id: { sequenceNumber: BigInt(pushed.push(day)) },
        payload: new TextEncoder().encode(JSON.stringify(day)),
      })),
    );
    await until(() => size() > before, 1);
    await (victim === "router"
      ? router.restart("SIGKILL")
      : services.restart(victim));
    assertEquals((await pushing).rejected, 0);
  }
  const wanted = new Map(
    [...pulled, ...pushed].flatMap(expected).map((it) => [it.day.date, it]),
  );
  const dates = () => new Set(written(project).map(({ day }) => day.date));
  await until(() => dates().size >= wanted.size, {
    progress: size,
    pollMs: 250,
  });
  for (const each of written(project)) {
    assertEquals(each, wanted.get(each.day.date));
  }
  assert(dates().isSupersetOf(wanted));
}

interface Written {
  readonly day: Day & { readonly fahrenheit: number };
  readonly advice: string | undefined;
}

export function expected(day: Day): Written[] {
  const fahrenheit = day.temp_max * 9 / 5 + 32;
  return day.precipitation > 0
    ? [{ day: { ...day, fahrenheit }, advice: advice[day.weather] }]
    : [];
}

export function written(project: LanguageProject): Written[] {
  return project.read("wet.jsonl").split("\n").slice(0, -1).map((line) => {
    const { metadata, payload } = JSON.parse(line);
    return { day: JSON.parse(payload), advice: metadata.advice };
  });
}
