/** Goal: a blocked record is named, and only that record is set aside. Method: a flow and its problems, in virtual time. */
import {
  assert,
  assertEquals,
  assertNotEquals,
  assertRejects,
  assertStringIncludes,
} from "@std/assert";
import { Code } from "../../../../lib/base/errors.ts";
import { setAsideHere } from "../../../../lib/router/dead_letters/set_aside_here.ts";
import { WriteStatus } from "../../../../proto/messages/sink.ts";
import { recordCodec } from "../../../../proto/shared_codecs.ts";
import { straight, through } from "../../../fixtures/flow/flow_pipelines.ts";
import { ProblemWorld } from "../../../fixtures/flow/problem_world.ts";
import {
  type CallPlan,
  type SeenRecord,
  writesAll,
} from "../../../fixtures/flow/world_services.ts";
import { orders } from "../../../fixtures/flow/world_source.ts";

const noPrice = { error: Code.Unknown, message: "no price" };
const minuteMs = 60_000;
const numberOf = ({ id }: SeenRecord) => Number(id.sequenceNumber);

/** The sink answers a call with `failure` if it has a record that `isBad`. */
class World extends ProblemWorld {
  readonly written: SeenRecord[] = [];
  readonly producer = this.source();
  failure: CallPlan<never> = noPrice;
  isBad = (record: SeenRecord) => numberOf(record) === 2;

  start(pipeline = straight(), records = orders(1, 5)): this {
    this.flow.setPipeline(pipeline);
    this.serve("archive", (records) => {
      if (records.some(this.isBad)) return this.failure;
      this.written.push(...records);
      return writesAll(records);
    });
    this.producer.push(records);
    this.wait();
    return this;
  }

  wait(): void {
    this.time.pass(5 * minuteMs);
  }

  get kinds(): string[] {
    return this.report.open.map(({ kind }) => kind);
  }

  /** The record that the advised command names. */
  get name(): string {
    const advice = this.report.open.map(({ advice }) => advice).join();
    return /"conveyor letters set-aside orders (\w+)"/.exec(advice)?.[1] ?? "";
  }

  ask(recordName: string) {
    return setAsideHere(this.flow, { pipelineId: "orders", recordName });
  }

  setAside(recordName = this.name) {
    const result = this.ask(recordName);
    this.wait();
    return result;
  }
}

const done = { stageId: "archive", isRepeat: false };
const notHeld = { stageId: "", isRepeat: false };

Deno.test("the problem names a blocked record and its ways out, without its content", () => {
  const secret = new TextEncoder().encode("card-4111");
  const records = orders(1, 5, { key: secret, payload: secret });
  const { report: { open }, name } = new World().start(undefined, records);
  const { kind, severity, subject, text, detail, advice } = open[0]!;
  assertEquals(
    [open.length, kind, severity, subject, detail],
    [1, "record_blocked", "critical", name, "no price"],
  );
  assertStringIncludes(text, 'holds record 2 in partition 0 of "orders"');
  assertStringIncludes(advice, '"on_error: dead_letter" on stage "archive"');
  assert(!Deno.inspect(open, { strAbbreviateSize: 1e6 }).includes("card-"));
  assertEquals(new World().start().name, name, "a restart keeps the name");
});

Deno.test("a repeated request does not hit the next blocked record", async () => {
  const world = new World();
  world.isBad = (record) => [2, 3].includes(numberOf(record));
  const { name } = world.start();
  assertEquals(await world.setAside(name), done);
  assertNotEquals(world.name, name);
  assertEquals(await world.setAside(name), { ...done, isRepeat: true });
  assertEquals([world.deadSequences, world.written.map(numberOf)], [[2], [1]]);
  await Promise.all([world.ask(world.name), world.setAside()]);
  assertEquals(world.deadSequences, [2, 3]);
  assertEquals(world.written.map(numberOf), [1, 4, 5]);
  assertEquals([world.producer.acks.length, world.kinds], [5, []]);
  assertEquals(world.letters[0]!.errorMessage, "no price");
});

Deno.test("a record gets no ack, and none overtakes it, until its dead letter is stored", async () => {
  const world = new World().start();
  world.lettersKeptAfterMs = 7 * minuteMs;
  const calls = world.calls.length, result = world.setAside();
  assertEquals([world.producer.outcomes(2), world.calls.length], [[], calls]);
  world.wait();
  assertEquals(await result, done);
  assertEquals(world.producer.outcomes(2), ["Accepted"]);
  assertEquals(world.written.map(numberOf), [1, 3, 4, 5]);
});

Deno.test("a full store refuses the request, and the record can still pass", async () => {
  const world = new World().start();
  world.lettersRefused = Code.ResourceExhausted;
  await assertRejects(() => world.setAside(), Error, "still holds it");
  assertEquals(world.kinds, ["record_blocked"]);
  world.lettersRefused = undefined;
  world.isBad = () => false;
  world.wait();
  assertEquals(world.written.map(numberOf), [1, 2, 3, 4, 5]);
  assertEquals(world.letters, []);
});

Deno.test("a request waits for the record's running call, and a record that passes is no dead letter", async () => {
  for (const passes of [false, true]) {
    const world = new World().start(), { name } = world;
    const calls = world.calls.length;
    const answer = passes ? { status: WriteStatus.Success } : noPrice;
    world.failure = { ...answer, afterMs: 20_000 };
    world.time.runUntil(() => world.calls.length > calls, minuteMs);
    assertEquals(await world.setAside(name), passes ? notHeld : done);
    assertEquals(world.deadSequences, passes ? [] : [2]);
    assertEquals(world.producer.acks.length, 5);
  }
});

Deno.test("a request ends with its pipeline", async () => {
  const world = new World().start();
  world.lettersKeptAfterMs = minuteMs;
  const result = world.ask(world.name);
  world.flow.giveUpPipeline("orders");
  world.wait();
  assertEquals(await result, notHeld);
  assertEquals(world.producer.outcomes(2), ["Rejected"]);
});

Deno.test("each part of a split has its own name, also if all outputs have one id", async () => {
  const world = new World();
  const id = { sourceId: "parts", sequenceNumber: 1n };
  world.serve("enrich", (records) => ({
    results: records.map((record) => ({
      originalId: record.id,
      status: 1,
      outputRecords: [1, 2, 3].map((part) => ({
        id,
        payload: Uint8Array.of(10 * numberOf(record) + part),
      })),
    })),
  }));
  const bad = [11, 12, 21];
  world.isBad = ({ payload }) => bad.includes(payload[0]!);
  world.start(through("transform"), orders(1, 2));
  const names = new Set<string>();
  for (const _ of bad) {
    assertEquals(world.producer.outcomes(2), []);
    names.add(world.name);
    assertEquals(await world.setAside(), done);
  }
  const letters = world.letters.map(({ record }) => recordCodec.decode(record));
  assertEquals(letters.map(({ payload }) => payload[0]), bad);
  assertEquals(world.written.map(({ payload }) => payload[0]), [13, 22, 23]);
  assertEquals([names.size, world.producer.acks.length], [3, 2]);
});

Deno.test("an outage blames no record, even if it began with a lost call or with errors", () => {
  const lost = { error: Code.Unavailable, noAnswer: "lost" } as const;
  for (const first of [[], [lost], Array(5).fill(noPrice)]) {
    const world = new World();
    world.isBad = () => {
      world.failure = first.shift() ??
        { error: Code.Unavailable, noAnswer: "unsent" };
      return true;
    };
    world.start(undefined, orders(1, 1));
    assertEquals([world.kinds, world.name], [["stage_waiting"], ""]);
    assert(!world.flow.stageErrors("orders", "archive").stuck!.recordName);
  }
});

Deno.test("a record that crashes its service stays named while the service is down", async () => {
  const world = new World();
  world.failure = { error: Code.Unavailable, noAnswer: "lost" };
  world.start().stop("archive");
  world.wait();
  assertEquals(world.kinds, ["stage_waiting", "record_blocked"]);
  assertEquals(await world.setAside(), done);
  assertEquals([world.deadSequences, world.kinds], [[2], ["stage_waiting"]]);
});

Deno.test("a record that exceeds a quota is not blamed, but can be set aside", async () => {
  const world = new World();
  world.failure = { error: Code.ResourceExhausted, message: "too many tokens" };
  assertEquals(world.start().kinds, ["stage_waiting"]);
  assertEquals(await world.setAside(), done);
  assertEquals(world.written.map(numberOf), [1, 3, 4, 5]);
  assertEquals(world.letters[0]!.errorCode, "RESOURCE_EXHAUSTED");
});

Deno.test("a replay that fails again stays a dead letter, and blocks no lane", async () => {
  const world = new World().start();
  await world.setAside();
  const letter = world.letters.pop()!;
  const outcome = world.replayOne({ ...letter, letterId: "a" });
  world.wait();
  assertEquals([world.kinds, world.deadSequences], [[], [2]]);
  await outcome;
});
