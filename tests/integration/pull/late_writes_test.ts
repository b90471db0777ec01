/**
 * Goal: a write that its target applies after newer ones is repaired, at its stage only. Its router has died, the write has timed out,
 * or its connection was cut.
 * Method: three routers send numbers with one key to HTTP servers. Each server applies one request only after the last number.
 */
import { once } from "node:events";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import { assertEquals } from "@std/assert";
import { ReplacingApi } from "../../fixtures/mocks/replacing_api.ts";
import { onLoopback } from "../../fixtures/routers/hosted_router.ts";
import { readersOf } from "../../fixtures/routers/readers.ts";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";
import { until } from "../../fixtures/time/until.ts";

const delayed = 30, count = delayed + 1;

class LateTarget implements AsyncDisposable {
  /** The numbers in the order in which the server has applied them. */
  readonly applied: number[] = [];
  /** True once the delayed request has arrived. */
  hasDelayed = false;
  readonly #lastApplied = Promise.withResolvers<void>();
  readonly #server: Server;

  private constructor(cuts: boolean) {
    this.#server = createServer(async (request, response) => {
      const { n } = await json(request) as { n: number };
      if (n === delayed && !this.hasDelayed) {
        this.hasDelayed = true;
        if (cuts) request.socket.destroy();
        await this.#lastApplied.promise;
      }
      this.applied.push(n);
      if (n === count) this.#lastApplied.resolve();
      response.end();
    });
  }

  /** With `cuts`, the connection of the delayed request ends at once. */
  static async start({ cuts = false } = {}): Promise<LateTarget> {
    const target = new LateTarget(cuts);
    await once(target.#server.listen(0, "127.0.0.1"), "listening");
    return target;
  }

  /** The numbers from the first arrival of the last one on. */
  get ending(): readonly number[] {
    const at = this.applied.indexOf(count);
    return at < 0 ? [] : this.applied.slice(at);
  }

  /** `linger` decides whether the delayed request has others in its call, so that the connector still answers. */
  pipeline(id: string, timeout: string, linger = "0s"): string {
    const { port } = this.#server.address() as AddressInfo;
    const url = `http://127.0.0.1:${port}`;
    return `
      id: ${id}
      enabled: true
      stages:
        - { id: read, connector: { generate: { rate: 20, count: ${count}, key: same } } }
        - id: store
          connector: { http: { url: "${url}", method: PUT } }
          batch: { max_records: 4, linger: ${linger} }
          retry: { attempt_timeout: ${timeout} }
      edges: [read -> store]`;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#lastApplied.resolve();
    this.#server.close().closeAllConnections();
    await once(this.#server, "close");
  }
}

const start = (...flags: string[]) =>
  RouterCluster.start(3, { deno: onLoopback }, [
    "--connector-hosts=*",
    ...flags,
  ]);

function hasLogged(
  { nodes }: RouterCluster,
  id: string,
  text: string,
): boolean {
  return nodes.some(({ runs, process }) =>
    runs &&
    process.lines.some((line) =>
      line.includes(text) && line.includes(`source=${id}/read`)
    )
  );
}

async function disable(
  cluster: RouterCluster,
  ...ids: string[]
): Promise<void> {
  for (const id of ids) await cluster.ctl("disable", id);
  await until(async () => (await readersOf(cluster)).length === 0);
}

/** Adds a sink that may replace by key too. */
function withBystander(pipeline: string, { url }: ReplacingApi): string {
  return pipeline.replace(
    /( +)edges: \[/,
    `$1  - { id: other, connector: { http: { url: "${url}" } } }\n$&read -> other, `,
  );
}

async function assertNoGap(cluster: RouterCluster): Promise<void> {
  const { stdout } = await cluster.ctl("gaps", "-o", "json");
  assertEquals(JSON.parse(stdout), []);
}

Deno.test("the newest record is last after a late write", async ({ step }) => {
  await using cluster = await start();
  const repaired = async (target: LateTarget): Promise<void> => {
    await until(() => target.ending.length >= 3);
    assertEquals(target.ending, [count, delayed, count]);
  };

  await step("after a timeout or a cut, one sink gets one record", async () => {
    await using slow = await LateTarget.start();
    await using cut = await LateTarget.start({ cuts: true });
    await using other = new ReplacingApi();
    await cluster.apply(
      withBystander(slow.pipeline("slow", "3s", "1s"), other),
    );
    // Its calls pass from one router to another.
    await cluster.apply(
      cut.pipeline("cut", "3s").replace("id: read,", "$& routers: [1],")
        .replace(/( +)batch:/, "$1routers: [2]\n$&"),
    );
    await repaired(slow);
    await repaired(cut);
    await disable(cluster, "cut", "slow");
    assertEquals(other.applied.length, count);
  });

  await step("after a kill, the next owner repairs", async () => {
    await using target = await LateTarget.start();
    await cluster.apply(target.pipeline("killed", "4s"));
    await until(() => target.hasDelayed);
    const [reader] = await readersOf(cluster);
    await reader!.kill();
    await repaired(target);
    assertEquals(hasLogged(cluster, "killed", "Reading records again"), false);
    await cluster.restart([reader!], { deno: onLoopback });
    await disable(cluster, "killed");
  });

  await step("after a second fault, the source is read again", async () => {
    await using api = new ReplacingApi(), other = new ReplacingApi();
    const numbers = () => api.applied.map(Number);
    api.loseOne((body) => body === `${delayed}`);
    await cluster.apply(withBystander(
      `
      id: twice
      enabled: true
      stages:
        - { id: read, connector: { generate: { rate: 20, count: ${count}, key: same, template: "{{n}}" } } }
        - { id: store, connector: { http: { url: "${api.url}" } }, replaces_by: key, retry: { attempt_timeout: 3s } }
      edges: [read -> store]`,
      other,
    ));
    await until(() => hasLogged(cluster, "twice", "Writing records again"));
    await (await readersOf(cluster))[0]!.kill();
    api.applyLate();
    api.takeAll();
    await until(() => numbers().lastIndexOf(count) > count);
    assertEquals(numbers().slice(-2), [delayed, count]);
    assertEquals(hasLogged(cluster, "twice", "Reading records again"), true);
    assertEquals(other.applied.length, count);
  });
  await assertNoGap(cluster);
});

Deno.test("with --on-late-write log, the owner warns of a late write and repeats nothing", async () => {
  await using cluster = await start("--on-late-write", "log");
  await using target = await LateTarget.start({ cuts: true });
  await cluster.apply(target.pipeline("cut", "3s"));
  await until(() =>
    hasLogged(cluster, "cut", "A write may have arrived after newer ones")
  );
  await disable(cluster, "cut");
  assertEquals(target.ending, [count, delayed]);
  await assertNoGap(cluster);
});
