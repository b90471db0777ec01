/** Keeps each frame of a router's overview, as an open browser gets them. */
import type {
  Frame,
  PipelineRow,
} from "../../../lib/router/dashboard/types.ts";
import { TextLineStream } from "../../fixtures/process/text_lines.ts";
import { ownerHeaders } from "../../fixtures/routers/dashboard_login.ts";
import type { RouterNode } from "../../fixtures/routers/router_cluster.ts";

/** After a longer pause, a count can have left the window of a rate without being shown. */
const framePauseMsMax = 5_000;

export interface SeenFrame {
  readonly rateWindowMs: number;
  /** False if a router or the sidecar has not answered. */
  readonly isComplete: boolean;
  readonly isOnTime: boolean;
  rowOf(id: string): PipelineRow | undefined;
}

export class OpenPage implements AsyncDisposable {
  readonly frames: SeenFrame[] = [];
  readonly #closing = new AbortController();
  #reading: Promise<void> | undefined;

  static async open(router: RouterNode): Promise<OpenPage> {
    const page = new OpenPage();
    const { body } = await fetch(`${await router.dashboard()}api/live`, {
      headers: await ownerHeaders(router.url),
    });
    page.#reading = page.#read(body!).catch(() => {});
    return page;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closing.abort();
    await this.#reading;
  }

  async #read(body: ReadableStream<Uint8Array>): Promise<void> {
    const { signal } = this.#closing;
    const lines = body.pipeThrough(new TextDecoderStream(), { signal })
      .pipeThrough(new TextLineStream());
    let lastMs = Infinity;
    for await (const line of lines) {
      if (!line.startsWith("data: ")) continue;
      const frame: Frame = JSON.parse(line.slice("data: ".length));
      const { view, missing, rateWindowMs, nowMs } = frame;
      const rows = view.kind === "overview" ? view.pipelines.rows : [];
      this.frames.push({
        rateWindowMs,
        isComplete: missing.total === 0,
        isOnTime: nowMs - lastMs <= framePauseMsMax,
        rowOf: (id) => rows.find((row) => row.id === id),
      });
      lastMs = nowMs;
    }
  }
}
