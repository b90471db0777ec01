/** Pipelines from a database to an API that is down until the test opens it. */
import { assertEquals } from "@std/assert";
import { LoopbackApi } from "../../fixtures/mocks/loopback_api.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { range } from "../query/runs.ts";

/** This many rows with this many bytes are more than a pipeline and a connection hold. */
export const manyRows = 3_000, rowBytes = 20_000;

export class BlockedSink implements AsyncDisposable {
  isOpen = false;
  readonly #ids = new Map<string, number[]>();
  readonly #api = new LoopbackApi(async ({ pathname }, request) => {
    const text = await request.text();
    if (!this.isOpen) return new Response("", { status: 503 });
    for (const [, id] of text.matchAll(/"id":(\d+),"note"/g)) {
      this.#ids.get(pathname.slice(1))!.push(Number(id));
    }
    return new Response("");
  });

  private constructor(readonly router: EmbeddedRouter) {}

  static async start(): Promise<BlockedSink> {
    return new BlockedSink(await EmbeddedRouter.start());
  }

  /** The rows of the source have the columns `id` and `note`. */
  async add(id: string, source: object): Promise<void> {
    const http = { url: `${this.#api.url}/${id}`, format: "jsonl" };
    this.#ids.set(id, []);
    await this.router.apply(JSON.stringify({
      id,
      enabled: true,
      stages: [
        { id: "read", connector: source },
        { id: "send", connector: { http } },
      ],
      edges: ["read -> send"],
    }));
  }

  /** Waits until each pipeline has tried to send. */
  reached(): Promise<void> {
    return until(() =>
      this.#ids.keys().every((id) => this.#api.requests.includes(`/${id}`))
    );
  }

  /** Opens the API. Each pipeline must deliver the ids from 1 to its count once, and without a gap. */
  async delivers(counts: Readonly<Record<string, number>>): Promise<void> {
    this.isOpen = true;
    for (const [id, count] of Object.entries(counts)) {
      const ids = this.#ids.get(id)!;
      await until(() => new Set(ids).size >= count, {
        progress: () => ids.length,
      });
      assertEquals(ids.toSorted((a, b) => a - b), range(1, count), id);
    }
    assertEquals((await this.router.ctl("gaps", "-o", "json")).stdout, "[]\n");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.router[Symbol.asyncDispose]();
    await this.#api[Symbol.asyncDispose]();
  }
}

/** Fails if the work does not end. */
export async function passes(work: PromiseLike<unknown>): Promise<void> {
  let hasEnded = false;
  const ended = Promise.resolve(work).finally(() => hasEnded = true);
  await Promise.all([ended, until(() => hasEnded)]);
}
