/** The server of the connector `logbook`, with one logbook in memory. */
import type { Page } from "../../examples/logbook/client.ts";

export class Logbook implements AsyncDisposable {
  readonly entries: string[] = [];
  /** The server no longer sends the entries up to this number. */
  deleted = 0;
  readonly #id = crypto.randomUUID();
  readonly #server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    (request) => this.#answer(request),
  );

  constructor(readonly name: string) {}

  get port(): number {
    return this.#server.addr.port;
  }

  /** Returns the number of the newest entry. */
  append(entries: readonly string[]): number {
    for (const entry of entries) this.entries.push(entry);
    return this.entries.length;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#server.shutdown();
  }

  async #answer(request: Request): Promise<Response> {
    const { pathname, searchParams } = new URL(request.url);
    if (pathname !== `/${this.name}`) {
      return new Response(`no logbook ${pathname}`, { status: 404 });
    }
    if (request.method === "POST") {
      return Response.json(this.append(await request.json()));
    }
    const { deleted, entries } = this;
    const from = Math.max(deleted, Number(searchParams.get("after")));
    return Response.json(
      {
        id: this.#id,
        deleted,
        end: entries.length,
        entries: entries.slice(from, from + Number(searchParams.get("limit"))),
      } satisfies Page,
    );
  }
}
