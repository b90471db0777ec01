import { assertEquals } from "@std/assert";
import { PortCredentials } from "../../../../../lib/connectors/shared/http/http_credentials.ts";
import {
  RequestTally,
  type Sender,
} from "../../../../../lib/connectors/shared/http/request_tally.ts";
import type { RefusalReason } from "../../../../../lib/connectors/shared/contract/listener_contract.ts";
import {
  afterReport,
  presumedNote,
  refusalIn,
  type RequestNote,
  type Streak,
} from "../../../../../lib/router/hosting/stages/refusal_streak.ts";
import { ManualTime } from "../../../../fixtures/time/manual_time.ts";

const hourMs = 3_600_000;

/** One source, whose routers share a note. */
class Source {
  readonly time = new ManualTime();
  readonly notes: RequestNote[] = [];

  get refusal(): RefusalReason | undefined {
    return refusalIn(this.notes.at(-1) ?? {}, this.time.nowMs());
  }

  router(): RequestTally {
    const { time, notes } = this;
    let streak: Streak = {};
    return new RequestTally({
      reportRequests(report) {
        const next = afterReport(streak, notes.at(-1), report, time.nowMs());
        streak = next.streak;
        if (next.note) notes.push(next.note);
      },
    }, time);
  }

  /** A router that has just started refuses these requests. */
  async refuse(...[sender, reason, count, pauseMs]: Series): Promise<void> {
    const router = this.router();
    for (let at = 0; at < count; at++) {
      router.refused(reason, sender);
      await this.time.advance(pauseMs);
    }
    await this.time.advance(2_000);
  }
}

type Series = [Sender, RefusalReason, count: number, pauseMs: number];

const series: [name: string, Series, isProblem: boolean][] = [
  ["a sender with a new secret", ["familiar", "signature", 10, 0], true],
  ["a rare sender", ["familiar", "token", 3, hourMs], true],
  ["a sender that signs no more", ["unknown", "signature", 11, 30_000], true],
  ["a few trials", ["familiar", "signature", 9, 1_000], false],
  ["one trial each day", ["familiar", "token", 20, 24 * hourMs], false],
  ["a scanner", ["unknown", "path", 100, 1_000], false],
  ["strangers in a quiet night", ["unknown", "signature", 99, 300_000], false],
  ["a health check", ["stranger", "method", 100, 10_000], false],
  ["a stuck pipeline", ["familiar", "busy", 100, 10_000], false],
];

for (const [name, requests, isProblem] of series) {
  Deno.test(`refusals of ${name} are ${isProblem ? "a" : "no"} problem`, async () => {
    const source = new Source();
    await source.refuse(...requests);
    assertEquals(source.notes, [], "it has never accepted a request");
    source.router().accepted();
    await source.refuse(...requests);
    assertEquals(source.refusal, isProblem ? requests[1] : undefined);
    source.router().accepted();
    assertEquals(source.refusal, undefined);
  });
}

Deno.test("refusals count only after the last accepted request, and for a day", async () => {
  const source = new Source(), router = source.router();
  for (let second = 0; second < 5; second++) {
    router.accepted();
    for (let at = 0; at < 50; at++) router.refused("token", "familiar");
    router.accepted();
    for (let at = 0; at < 50; at++) router.refused("body", "familiar");
    await source.time.advance(1_000);
  }
  assertEquals(source.notes, [{}]);
  await source.time.advance(2_000);
  assertEquals([source.refusal, source.time.waiting], ["body", 0]);
  await source.refuse("familiar", "body", 30, hourMs);
  assertEquals(source.refusal, "body");
  await source.time.advance(24 * hourMs);
  assertEquals(source.refusal, undefined);
});

Deno.test("a wrong token counts only from a program that the source has accepted", async () => {
  const source = new Source();
  const from = (agent: string) => new Headers({ "user-agent": agent });
  const refusalAfter = async (agent: string) => {
    const router = source.router();
    for (let at = 0; at < 50; at++) {
      router.refused("token", "plausible", from(agent));
    }
    await source.time.advance(2_000);
    return source.refusal;
  };
  source.router().accepted(from("Shop/1.0"));
  source.router().accepted(from("Till/1.0"));
  assertEquals(await refusalAfter("curl/8.5"), undefined);
  assertEquals(await refusalAfter("Shop/1.1"), "token");
  for (const name of "abcdefghijkl") source.router().accepted(from(name));
  assertEquals(source.notes.at(-1)!.programs!.length, 8);
  assertEquals(await refusalAfter("l"), "token");
});

Deno.test("presumedNote() needs an old pipeline, and a sender that knows it", () => {
  const noteAfter = (hours: number, familiar: number, program?: string) => {
    const missed = { reason: "signature", familiar, program } as const;
    return presumedNote(
      { hasAccepted: false, refused: {}, missed },
      hours * hourMs,
    );
  };
  assertEquals(noteAfter(24, 1), {});
  assertEquals(noteAfter(23, 1), undefined);
  assertEquals(noteAfter(24, 0), undefined);
  assertEquals(noteAfter(24, 1, "any"), undefined);
});

Deno.test("senderOf() calls a sender familiar only if it knows the source", () => {
  const senderOf = (
    request: Request,
    hasPath: boolean,
    token?: string,
    isSigned?: boolean,
  ) => new PortCredentials({ token }).senderOf(request, hasPath, isSigned);
  const url = "http://127.0.0.1/";
  const post = (authorization = "") =>
    new Request(url, { method: "POST", headers: { authorization } });
  assertEquals(senderOf(new Request(url), true, undefined), "stranger");
  assertEquals(senderOf(post(), true, undefined), "plausible");
  assertEquals(senderOf(post(), false, undefined), "unknown");
  assertEquals(senderOf(post(), true, undefined, false), "unknown");
  assertEquals(senderOf(post(), false, undefined, true), "familiar");
  assertEquals(senderOf(post("Basic a"), true, "new"), "unknown");
  assertEquals(senderOf(post("Bearer old"), true, "new"), "plausible");
  assertEquals(senderOf(post("Bearer old"), false, "new"), "unknown");
  assertEquals(senderOf(post("Bearer new"), false, "new"), "familiar");
});
