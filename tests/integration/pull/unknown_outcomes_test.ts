/**
 * Goal: on a single router, each kind of stage and source gets a repair or a warning for a late write, and a GET gets
 * neither.
 * Method: an API keeps one request of each pipeline, and applies it behind the last one. No timeout ends by itself:
 * the test sets the router's clock ahead when the records are settled.
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { CheckpointClient, SourceClient } from "@conveyor/grpc";
import { LoopbackApi } from "../../fixtures/mocks/loopback_api.ts";
import {
  HostedRouter,
  onLoopback,
} from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";

const skippingClock = import.meta.resolve(
  "../../fixtures/time/skipping_clock.ts",
);
const steps = (more = ", key: a") =>
  `connector: { generate: { rate: 20, count: 3, template: "{{n}}"${more} } }`;

Deno.test("a single router repairs or reports late writes", async ({ step }) => {
  /** By pipeline, in the order of their application. */
  const applied = new Map<string, string[]>();
  let hasCrashed = false;
  const ended = Promise.withResolvers<void>();
  await using api = new LoopbackApi(async ({ pathname, search }, request) => {
    const id = pathname.slice(1), n = search.slice(1) || await request.text();
    const numbers = applied.get(id);
    const isHeld = id.startsWith("open") && !hasCrashed;
    if (numbers && !isHeld) {
      numbers.push(n);
      if (n === "3" && numbers.indexOf(n) === numbers.length - 1) {
        numbers.push("late");
      }
      return new Response();
    }
    applied.set(id, []);
    if (isHeld) await ended.promise;
    return new Response(null, { status: id.endsWith("503") ? 503 : 502 });
  });
  using _ = { [Symbol.dispose]: ended.resolve };
  await using router = await HostedRouter.start({
    deno: [...onLoopback, `--preload=${skippingClock}`],
  });
  const http = (id: string, method = "PUT") =>
    `connector: { http: { url: "${api.url}/${id}", method: ${method} } }`;
  const calling = (id: string, method: string) =>
    `function: { timeout: 10m, hosts: ["${api.host}"], code: "export default async (r) => (await fetch('${api.url}/${id}?' + r.text, { method: '${method}' }), r)" }`;
  const pipeline = (id: string, source: string, stage: string) => {
    const end = stage.startsWith("function");
    return `
      id: ${id}
      enabled: true
      stages:
        - { id: in, ${source} }
        - { id: send, ${stage}, retry: { attempt_timeout: 1h, initial_backoff: 10ms } }
        ${end ? "- { id: out, connector: log }" : ""}
      edges: [in -> send${end ? " -> out" : ""}]`;
  };
  const apply = (...given: Parameters<typeof pipeline>) =>
    router.apply(pipeline(...given));
  const ending = (id: string) => {
    const numbers = applied.get(id) ?? [];
    return numbers.slice(numbers.indexOf("3") >>> 0).join();
  };
  const warnings = (id: string) =>
    router.process.lines.filter((line) =>
      line.includes("after newer") && line.includes(`pipeline=${id} `)
    );

  /** A cursor is stored only after the doubts about its records. */
  const endWaits = async (...ids: string[]) => {
    await using client = await CheckpointClient.connect(router.url);
    for (const id of ids) {
      await until(async () =>
        (await client.cursorsInWords(`${id}/in`)).get(0) === "after record 3"
      );
    }
    router.process.signal("SIGUSR2");
  };

  await step("after a 502", async () => {
    await apply("get", steps(), calling("get", "GET"));
    await apply("post", steps(""), http("post", "POST"));
    const said = await apply("keyless", steps(""), calling("keyless", "PUT"));
    assertMatch(said, /"send" sends PUT or PATCH.*"replaces_by"/);
    await apply(
      "advised",
      steps(""),
      `${http("advised")}, replaces_by: source_id`,
    );
    await apply("put", steps(), calling("put", "PUT"));
    await endWaits("get", "post", "keyless", "advised", "put");
    await until(() =>
      ["put", "advised"].every((id) => ending(id) === "3,late,3")
    );
    assertEquals(
      ["get", "post", "keyless"].map(ending),
      Array(3).fill("3,late"),
    );
    assertEquals(["get", "post", "put", "advised"].flatMap(warnings), []);
    assertEquals(warnings("keyless").length, 1);
    assertMatch(warnings("keyless")[0]!, /has no key.*"replaces_by"/);
  });

  await step(
    "an outage repeats no POST, unless its stage has replaces_by",
    async () => {
      await apply("mail-502", steps(), http("mail-502", "POST"));
      await apply("mail-503", steps(), http("mail-503", "POST"));
      await apply("mailer-503", steps(), calling("mailer-503", "POST"));
      await apply("sink-503", steps(), http("sink-503"));
      await apply(
        "told-503",
        steps(),
        `${http("told-503", "POST")}, replaces_by: key`,
      );
      await apply(
        "teller-503",
        steps(),
        `${calling("teller-503", "POST")}, replaces_by: key`,
      );
      const mails = ["mail-502", "mail-503", "mailer-503"];
      const repaired = ["sink-503", "told-503", "teller-503"];
      await endWaits(...mails, ...repaired);
      await until(() => repaired.every((id) => ending(id) === "3,late,3"));
      for (const id of mails) {
        assertEquals(applied.get(id), ["1", "2", "3", "late"]);
        assertMatch(warnings(id).join(), /"replaces_by".*for a repair/);
      }
      assertEquals(repaired.flatMap(warnings), []);
    },
  );

  await step("after a crash with open requests", async () => {
    await apply("open-pushed", "source: pushed", http("open-pushed"));
    const source = await SourceClient.connect(router.url, "pushed");
    const bytes = Uint8Array.of(0x31);
    const pushed = source.push([{ key: bytes, payload: bytes }]).catch(
      () => {},
    );
    await apply("open-get", steps(), calling("open-get", "GET"));
    await apply("open-put", steps(), calling("open-put", "PUT"));
    await apply("open-sink", steps(), http("open-sink"));
    await apply("open-keyless", steps(""), http("open-keyless"));
    const ids = ["pushed", "get", "put", "sink", "keyless"].map((id) =>
      `open-${id}`
    );
    await until(() => ids.every((id) => applied.has(id)));
    await router.restart(
      "SIGKILL",
      () => {
        hasCrashed = true;
        return Promise.all([source.close(), pushed]);
      },
    );
    await endWaits(...ids.slice(1));
    await until(() =>
      ["open-put", "open-sink"].every((id) => ending(id) === "3,late,3")
    );
    assertEquals(ending("open-get"), "3,late");
    assertEquals(ids.map((id) => warnings(id).length), [1, 0, 0, 0, 1]);
    assert(
      !router.process.lines.some((line) =>
        line.includes("records again") &&
        /source=(open-get|put|advised)\//.test(line)
      ),
    );
    await router.restart("SIGTERM");
    assertEquals(ids.flatMap(warnings), []);
  });
});
