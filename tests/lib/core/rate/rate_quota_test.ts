/** Goal: three processes together use one rate, and keep it. Method: virtual time, and a leader that is 4 ms away. */
import { assert, assertEquals } from "@std/assert";
import {
  RateLedger,
  type Reservation,
} from "../../../../lib/core/rate/rate_ledger.ts";
import {
  RateQuota,
  type RatesPort,
} from "../../../../lib/core/rate/rate_quota.ts";
import { StageRate } from "../../../../lib/core/rate/stage_rate.ts";
import {
  assertUsesQuota,
  assertWithinQuota,
} from "../../../fixtures/flow/quota.ts";
import { Later, VirtualTime } from "../../../fixtures/time/virtual_time.ts";

class Cluster implements RatesPort {
  readonly time = new VirtualTime();
  readonly times: number[] = [];
  readonly warnings: string[] = [];
  leader: RateLedger | undefined = new RateLedger();
  /** The first call of each process arrives this late. */
  openMs = 0;
  readonly sharers = () => 3;
  readonly reserve: RatesPort["reserve"] = (request) => {
    const later = new Later<Reservation>();
    const answer = this.leader?.reserve(request, this.time.monotonicMs());
    this.time.after(
      4,
      () =>
        answer ? later.resolve(answer) : later.reject(new Error("no leader")),
    );
    return later;
  };

  /** Starts a process with one lane, at which this many records wait before each call. */
  start(perSecond: number, callMs = 1, waiting = 10_000) {
    const { time } = this, process = { sent: 0, isDead: false };
    const quota = new RateQuota({
      pipelineId: "p",
      stageId: "s",
      rate: perSecond,
    }, {
      rates: this,
      clock: time,
      warn: (message) => void this.warnings.push(message),
    });
    const rate = new StageRate(perSecond, quota);
    const call = (): void => {
      if (process.isDead) return;
      const nowMs = time.monotonicMs();
      const records = Math.min(waiting, rate.allowed(nowMs));
      if (records === 0) {
        return void time.after(rate.waitMs(nowMs, waiting), call);
      }
      rate.spend(records, nowMs);
      const openMs = process.sent === 0 ? this.openMs : 0;
      process.sent += records;
      this.times.push(...Array<number>(records).fill(nowMs + openMs));
      const end = rate.beginCall(nowMs);
      time.after(openMs + callMs, () => {
        end(time.monotonicMs());
        call();
      });
    };
    call();
    return process;
  }
}

Deno.test("busy processes share a rate evenly, and the last one gets all of it", () => {
  for (const rate of [0.5, 1, 5, 64, 500]) {
    for (const callMs of [1, 150]) {
      const cluster = new Cluster();
      const all = [1, 2, 3].map(() => cluster.start(rate, callMs));
      cluster.time.pass(60_000);
      const { length } = cluster.times;
      assertUsesQuota(cluster.times, rate);
      assert(all.every(({ sent }) => sent > length / 5), JSON.stringify(all));
      all[0]!.isDead = all[1]!.isDead = true;
      cluster.time.pass(60_000);
      assertUsesQuota(cluster.times.slice(length), rate);
      assertWithinQuota(cluster.times, rate);
    }
  }
});

Deno.test("a rate holds although each process first opens a connection", () => {
  for (const rate of [5, 40]) {
    for (const openMs of [100, 300]) {
      const cluster = Object.assign(new Cluster(), { openMs });
      for (let n = 0; n < 3; n++) cluster.start(rate);
      cluster.time.pass(10_000);
      assertWithinQuota(cluster.times, rate);
    }
  }
});

Deno.test("a process with few records leaves the rest of the rate to another", () => {
  const cluster = new Cluster();
  cluster.start(100);
  cluster.start(100, 200, 1);
  cluster.time.pass(30_000);
  assertUsesQuota(cluster.times, 100);
  assertWithinQuota(cluster.times, 100);
});

Deno.test("a rate holds through an election, and through a long time without a leader", () => {
  for (
    const [silentMs, warnings] of [[0, 0], [2_000, 0], [60_000, 3]] as const
  ) {
    const cluster = new Cluster();
    for (let n = 0; n < 3; n++) cluster.start(30);
    cluster.time.pass(5_000);
    cluster.leader = undefined;
    cluster.time.pass(silentMs);
    if (warnings > 0) assertUsesQuota(cluster.times.slice(-1_000), 30);
    cluster.leader = new RateLedger();
    cluster.time.pass(20_000);
    assertUsesQuota(cluster.times.slice(-400), 30);
    assertWithinQuota(cluster.times, 30);
    assertEquals(cluster.warnings.length, warnings);
  }
});
