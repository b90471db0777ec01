/** The API behind each stage under test. A row says how it fails, and the API notes what it has seen of each pipeline. */

export interface Row {
  readonly pipeline: string;
  readonly n: number;
  /** The answer to the first `times` requests with this row. */
  readonly status: number;
  readonly times: number;
}

/** Numbers of rows, in the order of events. */
export interface Seen {
  tried: number[];
  readonly accepted: number[];
  /** At the sink behind a transform or a lookup. */
  readonly stored: number[];
}

export class Api implements AsyncDisposable {
  readonly #seen: Map<string, Seen> = new Map();
  readonly #server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    async (request) => {
      const status = this.answer([await request.json()].flat());
      return new Response(null, { status });
    },
  );
  readonly host = `127.0.0.1:${this.#server.addr.port}`;
  readonly url = `http://${this.host}/`;

  seen(pipeline: string): Seen {
    if (!this.#seen.has(pipeline)) {
      this.#seen.set(pipeline, { tried: [], accepted: [], stored: [] });
    }
    return this.#seen.get(pipeline)!;
  }

  /** Accepts all rows, or none. */
  answer(rows: readonly Row[]): number {
    const { tried, accepted } = this.seen(rows[0]!.pipeline);
    const failing = rows.find(({ n, times }) => countOf(n, tried) < times);
    tried.push(...(failing ? [failing] : rows).map(({ n }) => n));
    if (!failing) accepted.push(...rows.map(({ n }) => n));
    return failing?.status ?? 200;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#server.shutdown();
  }
}

export function countOf(n: number, numbers: readonly number[]): number {
  return numbers.filter((each) => each === n).length;
}
