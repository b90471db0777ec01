/**
 * Goal: a write that its target applies after newer ones is not silent. Its router has died, the write has timed out,
 * or its connection was cut.
 * Method: three routers send numbers to HTTP servers. Each server applies one request only after the last number.
 */
import { once } from "node:events";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import { assertEquals } from "@std/assert";
import { AdminClient } from "@conveyor/grpc";
import { onLoopback } from "../fixtures/routers/hosted_router.ts";
import {
  RouterCluster,
  type RouterNode,
} from "../fixtures/routers/router_cluster.ts";
import { until } from "../fixtures/time/until.ts";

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
      // If a reused connection is cut, the runtime repeats the request by itself.
      if (cuts) response.setHeader("connection", "close");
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
        - { id: read, connector: { generate: { rate: 20, count: ${count} } } }
        - id: store
          connector: { http: { url: "${url}" } }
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

/** `judge` gets each target after its late write, with the log lines of its pipeline. */
async function withLateWrites(
  flags: readonly string[],
  judge: (
    target: LateTarget,
    logged: (text: string) => boolean,
  ) => Promise<void>,
): Promise<void> {
  await using cluster = await RouterCluster.start(3, { deno: onLoopback }, [
    "--connector-hosts=*",
    ...flags,
  ]);
  const judged = async (target: LateTarget, id: string): Promise<void> => {
    await until(() => target.ending.includes(delayed));
    await judge(
      target,
      (text) =>
        cluster.nodes.some(({ runs, process }) =>
          runs &&
          process.lines.some((line) =>
            line.includes(text) && line.includes(`source=${id}/read`)
          )
        ),
    );
  };
  await using slow = await LateTarget.start(),
    killed = await LateTarget.start();
  await using cut = await LateTarget.start({ cuts: true });
  await cluster.apply(slow.pipeline("slow", "3s", "1s"));
  // Its calls pass from one router to another.
  await cluster.apply(
    cut.pipeline("cut", "3s").replace("id: read,", "$& routers: [1],").replace(
      /( +)batch:/,
      "$1routers: [2]\n$&",
    ),
  );
  await judged(slow, "slow");
  await judged(cut, "cut");
  await cluster.ctl("disable", "cut");
  await cluster.ctl("disable", "slow");
  await until(async () => (await readersOf(cluster)).length === 0);

  await cluster.apply(killed.pipeline("killed", "4s"));
  await until(() => killed.hasDelayed);
  const [reader] = await readersOf(cluster);
  await reader!.kill();
  await judged(killed, "killed");
  const { stdout } = await cluster.ctl("gaps", "-o", "json");
  assertEquals(JSON.parse(stdout), []);
}

async function readersOf({ nodes }: RouterCluster): Promise<RouterNode[]> {
  const pulls = await Promise.all(nodes.map(async ({ url }) => {
    await using admin = await AdminClient.connect(url);
    return Object.entries(await admin.metrics())
      .some(([name, value]) => /^conveyor_pulls\b/.test(name) && value > 0);
  }));
  return nodes.filter((_, at) => pulls[at]);
}

Deno.test("a partition is read again after a late write, so the newest record is last", () =>
  withLateWrites([], async (target, logged) => {
    await until(() => logged("Reading records again"));
    await until(() => target.ending.lastIndexOf(count) > 0);
    assertEquals(target.ending.slice(0, 2), [count, delayed]);
    assertEquals(target.ending.slice(-2), [delayed, count]);
  }));

Deno.test("with --on-late-write log, the owner warns of a late write and reads nothing again", () =>
  withLateWrites(["--on-late-write", "log"], async (target, logged) => {
    await until(() => logged("A write may have arrived after newer ones"));
    assertEquals(target.ending, [count, delayed]);
  }));
