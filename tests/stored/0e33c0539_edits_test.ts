/**
 * Goal: a stored pipeline that would give wrong results waits, and goes on after the edit that its problem names,
 * with its cursor and its keys. Method: release 0e33c0539 stores it, and edf80b90a and this version follow.
 */
import { assertEquals, assertMatch } from "@std/assert";
import { AdminClient } from "@conveyor/grpc";
import { freePorts } from "../fixtures/process/free_ports.ts";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import {
  chain,
  conveyor,
  dedupe,
  file,
  linesOf,
} from "../fixtures/releases/pipelines.ts";
import {
  packageOf,
  releaseMissing,
  withVersions,
} from "../fixtures/releases/released_source.ts";
import { said, untilEqual } from "../fixtures/releases/watching.ts";
import { HostedRouter } from "../fixtures/routers/hosted_router.ts";

const release = "0e33c0539";
const badTime = "2026-06-01", goodTime = "2026-06-01T00:00:00Z";
const add = {
  function: {
    code:
      "export default (r) => ({ json: { gross: r.json.price + 5, key: [...r.id.idempotencyKey].join() } })",
  },
};

/** Undefined while the port is closed. */
async function statusOf(port: number, init: RequestInit) {
  const answer = await fetch(`http://127.0.0.1:${port}`, init).catch(() =>
    undefined
  );
  await answer?.body?.cancel();
  return answer?.status;
}

const post = (port: number, type: string, body: string) =>
  statusOf(port, { method: "POST", body, headers: { "content-type": type } });

testOrSkip(
  await releaseMissing(release),
  "stored pipelines that need an edit",
  (t) =>
    withVersions(release, async ({ folder, released, present }) => {
      const [hookPort, keptPort] = freePorts(2);
      const out = (id: string) => file({ path: `${folder}/${id}.out.jsonl` });
      const rows = (id: string) =>
        linesOf(`${folder}/${id}.out.jsonl`).map((line) => JSON.parse(line));
      const values = (id: string, name: string) => () =>
        rows(id).map((row) => row[name]);
      const append = (name: string, text: string) =>
        Deno.writeTextFileSync(`${folder}/${name}`, text, { append: true });
      const read = (name: string, types?: unknown) =>
        file({ path: `${folder}/${name}`, follow: true, types });
      const listen = (port: number, types?: unknown) => ({
        connector: { http: { listen: `127.0.0.1:${port}`, types } },
      });

      const prices = (types?: unknown) =>
        chain("prices", {
          in: read("prices.csv", types),
          dedupe,
          add,
          out: out("prices"),
        });
      const plain = chain("plain", {
        in: read("prices.csv"),
        dedupe,
        out: out("plain"),
      });
      const hook = (types?: unknown) =>
        chain("hook", { in: listen(hookPort, types), add, out: out("hook") });
      const filtered = (id: string, source: object, condition: object) => ({
        ...chain(id, { in: source, out: out(id) }),
        edges: [{ from_stage: "in", to_stage: "out", condition }],
      });
      const since = (time: string) => ({
        expression:
          `record.json.n == 1 || timestamp(record.json.at) > timestamp('${time}')`,
      });
      const late = (time: string) =>
        filtered("late", read("late.jsonl"), since(time));
      const kept = (time: string) =>
        filtered("kept", listen(keptPort), since(time));
      const keys = (types?: unknown) =>
        chain("keys", { in: read("keys.csv", types), add, out: out("keys") });
      const apply = (router: HostedRouter, ...pipelines: object[]) =>
        router.apply(pipelines.map((it) => JSON.stringify(it)).join("\n---\n"));
      const event = (n: number) =>
        `${JSON.stringify({ n, at: "2027-01-01T00:00:00Z" })}\n`;

      append("prices.csv", "id,price\n1,19.90\n");
      append("keys.csv", "price\n1\n");
      append("late.jsonl", event(1));
      {
        await using old = await HostedRouter.start(released);
        await apply(
          old,
          keys(),
          prices(),
          plain,
          hook(),
          late(badTime),
          kept(badTime),
        );
        await untilEqual(old, values("prices", "gross"), ["19.905"]);
        await untilEqual(old, values("keys", "gross"), ["15"]);
        await untilEqual(old, values("plain", "id"), ["1"]);
        await untilEqual(old, values("late", "n"), [1]);
        for (const id of ["keys", "prices", "plain", "late"]) {
          await said(old, "disable", id, "--drain");
          await said(old, "enable", id);
        }
      }

      await t.step("outdated lists them at a router of edf80b90a", async () => {
        await using last = await HostedRouter.start({
          cwd: folder,
          package: await packageOf("edf80b90a"),
        });
        const { code, stdout, stderr } = await conveyor(
          present,
          `outdated --router ${last.url}`,
        );
        assertEquals(code, 1, stderr);
        assertEquals(
          stdout.trim().split("\n").slice(1).map((line) => line.split(/ {2,}/))
            .map(([id, , waits]) => `${id} ${waits}`).sort(),
          [
            "hook at CSV or a sheet",
            "kept always",
            "kept at CSV or a sheet",
            "keys always",
            "late always",
            "prices always",
          ],
        );
      });

      append("prices.csv", "1,19.90\n2,29.90\n");
      append("late.jsonl", event(2));
      await using router = await HostedRouter.start(present);
      await using admin = await AdminClient.connect(router.url);
      const problems = async () =>
        (await admin.problems({})).open.filter((it) =>
          it.severity === "critical"
        );
      const kinds = async () =>
        (await problems()).map((it) => `${it.pipelineId} ${it.kind}`).sort();

      await t.step("only these wait, and their ports are open", async () => {
        await untilEqual(router, values("plain", "id"), ["1", "2"]);
        const json = "application/json";
        await untilEqual(router, () => statusOf(keptPort, {}), 405);
        await untilEqual(
          router,
          () => post(hookPort, json, '{"price":1}'),
          200,
        );
        await untilEqual(
          router,
          kinds,
          ["kept", "keys", "late", "prices"].map((id) => `${id} edit_needed`),
        );
        assertEquals(await post(hookPort, "text/csv", "price\n2\n"), 503);
        assertEquals(values("prices", "gross")(), ["19.905"]);
        assertEquals(values("late", "n")(), [1]);
        assertEquals(values("kept", "n")(), []);
      });

      await t.step("each goes on after its edit", async () => {
        const advice = (await problems()).map((it) => it.advice).join("\n");
        assertMatch(advice, /set types: { id: text, "\*": auto }/);
        assertMatch(advice, /Correct edges\[0\].condition.expression/);
        const types = { id: "text", "*": "auto" };
        await apply(
          router,
          keys("auto"),
          prices(types),
          hook("auto"),
          late(goodTime),
          kept(goodTime),
        );
        await untilEqual(router, values("prices", "gross"), ["19.905", 34.9]);
        await untilEqual(router, values("late", "n"), [1, 2]);
        await untilEqual(
          router,
          () => post(keptPort, "application/json", event(3)),
          200,
        );
        assertEquals(values("kept", "n")(), [3]);
        const csv = () => post(hookPort, "text/csv", "price\n2\n");
        await untilEqual(router, csv, 200);
        assertEquals(values("hook", "gross")(), [6, 7]);
        await untilEqual(router, kinds, []);
        await said(router, "outdated");
      });

      await t.step(
        "a record has the idempotency key of the release",
        async () => {
          await said(router, "disable", "keys", "--drain");
          await said(
            router,
            "offsets",
            "reset",
            "keys/in",
            "--to=earliest",
            "--yes",
          );
          await said(router, "enable", "keys");
          await untilEqual(router, values("keys", "gross"), ["15", 6]);
          const [first, second] = rows("keys");
          assertMatch(first.key, /./);
          assertEquals(second.key, first.key);
        },
      );
    }),
);
