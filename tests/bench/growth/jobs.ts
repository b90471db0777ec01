/** The jobs of the bench `growth`. Each checks its result, so a router cannot look cheap by doing less. */
import { assert, assertEquals } from "@std/assert";
import { SourceClient } from "@conveyor/grpc";
import { pause } from "../../../lib/base/pause.ts";
import { ServiceType as Role } from "../../../proto/messages/sidecar.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { Crowd } from "../../fixtures/routers/crowd.ts";
import { utf8 } from "../../fixtures/services/plain_services.ts";
import { atOnce } from "../../fixtures/time/at_once.ts";
import { until } from "../../fixtures/time/until.ts";
import {
  type Pod,
  type SidecarPod,
  type SinkPod,
  startSidecar,
  startSink,
} from "./pods.ts";
import type { Site } from "./site.ts";

export interface Figure {
  readonly what: string;
  readonly value: number;
  /** The highest ratio to the release. */
  readonly bar: number;
}

export interface Job {
  /** The number of things at size 1. */
  readonly count: number;
  readonly run: (site: Site, count: number) => Promise<readonly Figure[]>;
}

export const jobs: Readonly<Record<string, Job>> = {
  producers: { count: 5_000, run: producers },
  letters: { count: 20_000, run: letters },
  sidecars: { count: 1_000, run: sidecars },
  services: { count: 1_000, run: services },
  pipelines: { count: 1_000, run: pipelines },
  active: { count: 100, run: active },
};

const heartbeatSeconds = 5;
const scrapeSeconds = 10;
/** The time between a start and the measurement of the steady state. */
const warmUpMs = 5_000;
const sinkReplicas = 10;
/** The pods of one pipeline. All pipelines share their sinks. */
const teamRoles: readonly Role[] = [
  ...Array(2).fill(Role.Sink),
  ...Array(6).fill(Role.Transform),
  ...Array(12).fill(Role.Source),
];

const targetOf = (n: number) => `written/${n}.jsonl`;
const fileSink = (n: number) => ({
  connector: { file: { path: targetOf(n) } },
});

async function producers(site: Site, count: number): Promise<Figure[]> {
  await site.use(await Crowd.start(site.router, count)).runProducers();
  return [{ what: "MiB", value: site.mib, bar: 0.65 }];
}

async function letters(site: Site, count: number): Promise<Figure[]> {
  const crowd = site.use(await Crowd.start(site.router, count));
  await crowd.storeLetters();
  const value = await site.addedMib(() => crowd.replayLetters());
  return [{ what: "MiB that a replay adds", value, bar: 0.55 }];
}

async function sidecars(site: Site, count: number): Promise<Figure[]> {
  const teamOf = (n: number) => Math.floor(n / teamRoles.length);
  const roleOf = (n: number) => teamRoles[n % teamRoles.length]!;
  const nameOf = (role: Role, team: number) =>
    role === Role.Sink ? "archive" : `${Role[role].toLowerCase()}${team}`;
  await site.apply(teamOf(count - 1) + 1, (team) => [
    { source: nameOf(Role.Source, team) },
    { transform: nameOf(Role.Transform, team) },
    { sink: nameOf(Role.Sink, team) },
  ]);
  const start = (n: number) =>
    startSidecar(site, nameOf(roleOf(n), teamOf(n)), roleOf(n));
  const pods: SidecarPod[] = [];
  const started = await site.cpuSeconds(async () => {
    for (let n = 0; n < count; n++) pods.push(await start(n));
  });
  for (const pod of pods) await pod.beat();
  const beating = await site.corePercent(
    count / heartbeatSeconds,
    (n) => pods[n % count]!.beat(),
  );
  const replaced = await replaceTenth(site, pods, start);
  for (const [n, pod] of pods.entries()) {
    if (roleOf(n) !== Role.Source) continue;
    await pod.beat();
    assertEquals(pod.pipelines(), [`p${teamOf(n)}`]);
  }
  return [
    { what: "CPU s to start", value: started, bar: 0.7 },
    { what: "% of a core for heartbeats", value: beating, bar: 0.75 },
    replaced,
  ];
}

async function services(site: Site, count: number): Promise<Figure[]> {
  const teams = Math.ceil(count / sinkReplicas);
  await site.apply(
    teams,
    (n) => [{ source: `source${n}` }, { sink: `sink${n}` }],
  );
  const start = (n: number) =>
    startSink(site, `sink${Math.floor(n / sinkReplicas)}`);
  const pods: SinkPod[] = [];
  for (let n = 0; n < count; n++) pods.push(await start(n));
  await pause(warmUpMs);
  const replaced = await replaceTenth(site, pods, start);
  for (let n = 0; n < teams; n++) {
    await using client = await SourceClient.connect(
      site.router.url,
      `source${n}`,
    );
    await client.push([{ payload: utf8(`${n}`) }]);
    const replicas = pods.slice(n * sinkReplicas, (n + 1) * sinkReplicas);
    assertEquals(replicas.flatMap(({ server }) => server.texts), [`${n}`]);
  }
  return [replaced];
}

/** A rolling update: each new pod starts before the old one leaves. */
async function replaceTenth<T extends Pod>(
  site: Site,
  pods: T[],
  start: (n: number) => Promise<T>,
): Promise<Figure> {
  const value = await site.cpuSeconds(async () => {
    for (let n = 0; n < pods.length / 10; n++) {
      const old = pods[n]!;
      pods[n] = await start(n);
      await old.leave();
    }
  });
  return { what: "CPU s to replace a tenth", value, bar: 0.7 };
}

/** Half of the sources listen on a port, and half follow a folder. */
async function pipelines(site: Site, count: number): Promise<Figure[]> {
  const inlets = Array.from(
    { length: count },
    (_, n) => n % 2 === 0 ? webhook(n / 2) : followedFolder(site),
  );
  const deliver = async (round: number): Promise<void> => {
    const lineOf = (n: number) => JSON.stringify({ n, round });
    await atOnce(10, count, (n) => inlets[n]!.send(lineOf(n)));
    for (let n = 0; n < count; n++) {
      await until(() => site.linesOf(targetOf(n)).includes(lineOf(n)));
    }
  };
  const applied = await site.cpuSeconds(async () => {
    await site.apply(
      count,
      (n) => [{ connector: inlets[n]!.connector }, fileSink(n)],
    );
    await deliver(1);
  });
  await pause(warmUpMs);
  const idle = await watchedPercent(site);
  await deliver(2);
  return [
    { what: "CPU s to apply", value: applied, bar: 0.5 },
    { what: "% of a core, idle and watched", value: idle, bar: 0.4 },
  ];
}

/** A source, and the way to give it a record. */
interface Inlet {
  readonly connector: object;
  send(line: string): Promise<void>;
}

/** `freePort` repeats itself after some hundred ports, so each hundred gets its own loopback address. */
function webhook(n: number): Inlet {
  const listen = `127.0.0.${1 + Math.floor(n / 100)}:${freePort()}`;
  const post = async (body: string): Promise<boolean> => {
    const answer = await fetch(`http://${listen}`, { method: "POST", body });
    await answer.bytes();
    return answer.ok;
  };
  return {
    connector: { http: { listen } },
    // The port opens some time after `apply`.
    send: (line) => until(() => post(line).catch(() => false)),
  };
}

function followedFolder({ router }: Site): Inlet {
  const folder = Deno.makeTempDirSync({ dir: router.folder });
  return {
    connector: { file: { path: `${folder}/*.jsonl`, follow: true } },
    send: (line) =>
      Deno.writeTextFile(`${folder}/log.jsonl`, `${line}\n`, { append: true }),
  };
}

/** The cost of a router whose dashboard is open, and whose metrics are scraped. */
async function watchedPercent(site: Site): Promise<number> {
  const get = async (path: string): Promise<Response> => {
    const answer = await fetch(site.httpUrl + path);
    assert(answer.ok, `${path} answers ${answer.status}`);
    return answer;
  };
  const page = (await get("/api/live")).body!.getReader();
  const reading = (async () => {
    while (!(await page.read()).done);
  })();
  const percent = await site.corePercent(
    1 / scrapeSeconds,
    async () => await (await get("/metrics")).bytes(),
  );
  await page.cancel();
  await reading;
  return percent;
}

/** Each pipeline makes a record a second. */
async function active(site: Site, count: number): Promise<Figure[]> {
  const source = { connector: { generate: { template: '{"n":{{n}}}' } } };
  await site.apply(count, (n) => [source, fileSink(n)]);
  const written = () =>
    Array.from({ length: count }, (_, n) => site.linesOf(targetOf(n)));
  await until(() => written().every((lines) => lines.length > 0));
  await pause(warmUpMs);
  const before = written().flat().length;
  const used = await site.cpuSeconds(() => pause(1_000 * site.seconds));
  const recordsEach = (written().flat().length - before) / count;
  for (const lines of written()) {
    const numbers: number[] = lines.map((line) => JSON.parse(line).n);
    assertEquals(numbers, numbers.map((_, at) => numbers[0]! + at));
  }
  return [{ what: "% of a core", value: 100 * used / recordsEach, bar: 0.6 }];
}
