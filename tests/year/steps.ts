/** What a team does in a week. Each step ends with all routers running. */
import { setTimeout } from "node:timers/promises";
import { assertEquals, assertStringIncludes } from "@std/assert";
import { serveSink } from "@conveyor/grpc/connector";
import { freePorts } from "../fixtures/process/free_ports.ts";
import { assertRecovers } from "../fixtures/routers/recovery.ts";
import { until } from "../fixtures/time/until.ts";
import {
  editedKinds,
  editedPipeline,
  type Kind,
  type Names,
  withLedger,
} from "./pipelines.ts";
import type { Team } from "./team.ts";
import type { Source } from "./verdict.ts";

export type Step = (team: Team) => Promise<void>;
type Steps = Readonly<Record<string, Step>>;

/** These steps only edit pipelines, so they must repeat nothing. */
export const editSteps: Steps = {
  "rename-source": (team) => rename(team, team.pick(editedKinds), "source"),
  "rename-sink": (team) => rename(team, team.pick(editedKinds), "sink"),
  "rename-pipeline": (team) => rename(team, team.pick(editedKinds), "pipeline"),

  async "rename-in-pod"(team) {
    await using pod = await team.deploy("pod-fresh");
    await pod.producer.sell(10);
    const { pipeline, sink } = await team.namesOf("pod-fresh");
    const id = team.newName("sink");
    await team.apply({
      id: team.newName("pod-fresh"),
      was: pipeline.id,
      enabled: true,
      stages: [
        { id: "in", source: "pod-fresh" },
        { id, was: sink.id, sink: "store" },
      ],
      edges: [`in -> ${id}`],
    });
    await pod.producer.sell(10);
  },

  async "rollback"(team) {
    const kind = team.pick(editedKinds);
    await rename(team, kind, "source");
    await team.write();
    await team.run("rollback", (await team.namesOf(kind)).pipeline.id);
  },

  /** The team follows the refusal. A release takes the first file. */
  async "rename-without-was"(team) {
    for (const kind of editedKinds) {
      const names = await team.namesOf(kind), id = team.newName("source");
      const apply = (source: Names["source"]) =>
        team.apply(editedPipeline(kind, { ...names, source }, team.books));
      await team.run("pause", names.pipeline.id, "--drain");
      await team.write();
      const toldBefore = team.told.length;
      await apply({ id }).catch(({ message }) => {
        assertStringIncludes(message, `was must be "${names.source.id}"`);
        team.told.length = toldBefore;
        return apply({ id, was: names.source.id });
      });
    }
  },

  "mend-address": (team) => mendLedger(team, false),
  "mend-with-mask": (team) => mendLedger(team, true),
};

/** These steps put no data at risk, so they must give no warning. */
export const harmlessSteps: Steps = {
  ...editSteps,
  "numbered-job": (team) => runJob(team, "numbered"),
  "numbered-pod": (team) => runJob(team, "pod-numbered"),
  "roll-fresh": (team) => roll(team, "fresh"),
  "roll-fresh-pod": (team) => roll(team, "pod-fresh"),

  async "roll-log"(team) {
    await using old = await team.deploy("log");
    await using next = await team.deploy("log");
    for (const reader of [old, next]) {
      team.log.push(...team.books.draw("log", 10));
      await reader.producer.replay(team.log);
      await reader[Symbol.asyncDispose]();
    }
  },

  async "restart"(team) {
    for (const router of team.shuffled(team.site.routers)) {
      await team.site.stop([router]);
      await team.site.start([router]);
    }
  },

  async "kill"(team) {
    const router = team.pick(team.site.routers);
    await using reader = await team.deploy("log");
    team.log.push(...team.books.draw("log", 10));
    await reader.producer.replay(team.log);
    await team.site.kill([router]);
    await team.site.start([router]);
  },

  async "snapshot"(team) {
    for (const router of team.shuffled(team.site.routers)) {
      await team.site.snapshot(router);
      // A backup tool takes one volume after the other.
      await setTimeout(team.pick([0, 300, 1_000]));
    }
  },
};

export const riskySteps: Steps = {
  "roll-numbered": (team) => roll(team, "numbered"),
  "roll-numbered-pod": (team) => roll(team, "pod-numbered", false),
  "overlap-numbered-pod": (team) => roll(team, "pod-numbered", true),

  async "crash-after-job"(team) {
    await runJob(team, "numbered");
    await team.site.kill();
    await team.site.start();
    await runJob(team, "numbered");
  },

  async "crash-in-job"(team) {
    {
      await using job = await team.deploy("numbered");
      await job.producer.sell(10);
      await team.site.kill();
    }
    await team.site.start();
    await runJob(team, "numbered");
  },

  async "restore-one"(team) {
    const routers = [team.pick(team.site.routers)];
    await team.site.kill(routers);
    team.site.restore(routers);
    await team.site.start(routers);
  },

  async "restore-all"(team) {
    const { site } = team, order = team.shuffled(site.routers);
    await runJob(team, "numbered");
    await site.kill();
    site.restore();
    await site.start(order.slice(0, 2));
    await site.start(order.slice(2));
    await runJob(team, "numbered");
  },

  /** The restored routers use a term again, and their log grows past that of the third router. */
  async "restore-majority"(team) {
    const { site } = team, order = team.shuffled(site.routers);
    const [lost, kept] = [order.slice(0, 2), order.slice(2)];
    await site.stop();
    for (const router of order) await site.snapshot(router);
    await site.start();
    const names = await team.namesOf("hooks");
    const sink = { id: team.newName("sink") };
    await team.apply(editedPipeline("hooks", { ...names, sink }, team.books));
    await site.kill();
    site.restore(lost);
    await site.start(lost);
    await team.saveCheckpoints(lost[0]!.url, 200);
    if (kept.length === 0) return;
    await site.start(kept);
    // Only the third router knows of the edit. If it gives the edit up, it must say so.
    await until(async () => {
      await site.ready();
      await team.acceptGaps();
      return team.told.some((line) => line.startsWith("Gap of hooks")) ||
        (await team.namesOf("hooks", [kept[0]!.url])).sink.id === sink.id;
    });
  },

  /** The way that the manual advises. */
  async "recover"(team) {
    const { site } = team, [survivor, ...others] = team.shuffled(site.routers);
    await runJob(team, "numbered");
    await site.kill();
    site.restore([survivor!]);
    for (const { dataDir } of others) {
      await Deno.remove(dataDir, { recursive: true });
    }
    if (others.length > 0) await assertRecovers(survivor!);
    await site.start();
    await runJob(team, "numbered");
    // The earlier snapshots are of the lost cluster.
    await site.haveVotes();
    for (const router of site.routers) await site.snapshot(router);
  },

  async "restore-backup"(team) {
    const id = team.newName("backup");
    await team.run("backup", "create", id);
    await runJob(team, "numbered");
    await until(() => team.post(team.site.hooks[0]!));
    await team.run("backup", "restore", id);
    await runJob(team, "numbered");
  },
};

async function runJob(team: Team, source: Source): Promise<void> {
  await using job = await team.deploy(source);
  for (let count = 0; count < 3; count++) await job.producer.sell(10);
}

/** A rolling update: the next producer starts while the old one still pushes. */
async function roll(
  team: Team,
  source: Source,
  pushesEarly: boolean = team.pick([true, false]),
): Promise<void> {
  await using old = await team.deploy(source);
  await old.producer.sell(10);
  await using next = await team.deploy(source);
  await old.producer.sell(30);
  // With numbers, a push to a sidecar waits until the other producer has gone.
  await Promise.all([
    pushesEarly && next.producer.sell(5),
    old.producer.sell(5).then(() => old[Symbol.asyncDispose]()),
  ]);
  await next.producer.sell(50);
}

async function rename(
  team: Team,
  kind: Kind,
  part: keyof Names,
): Promise<void> {
  const names = await team.namesOf(kind);
  const id = team.newName(part === "pipeline" ? kind : part);
  if (team.pick([true, false])) {
    await team.run("pause", names.pipeline.id, "--drain");
    await team.write();
  }
  const renamed = { ...names, [part]: { id, was: names[part].id } };
  await team.apply(editedPipeline(kind, renamed, team.books));
}

/** A second sink has a wrong address, so its records wait while the table gets them. */
async function mendLedger(team: Team, hasMask: boolean): Promise<void> {
  const kind = team.pick(["changes", "lines"] as const), booked: string[] = [];
  await using ledger = await serveSink(
    ({ json }) => void booked.push((json.after ?? json).payload),
    { address: "127.0.0.1:0", signals: false },
  );
  const plain = editedPipeline(kind, await team.namesOf(kind), team.books);
  await team.apply(withLedger(plain, `http://127.0.0.1:${freePorts(1)[0]}`));
  // A read waits until its router has the edit.
  for (const url of team.site.urls) await team.namesOf(kind, [url]);
  const payload = (await team.write()).find((it) => it.startsWith(kind))!;
  await until(async () => (await team.books.rows()).has(payload));
  await team.apply(withLedger(plain, ledger.url, hasMask));
  await until(() => booked.includes(payload));
  await team.apply(plain);
  assertEquals(booked, [...new Set(booked)], "the ledger has a repeat");
}
