/** A bucket in memory. It checks checksums, conditions and ranges as Amazon S3 does, but no signature. */
import { createHash } from "node:crypto";
import { textOf } from "../../fixtures/drivers/direct_stage.ts";

/** The difference of one vendor. It returns nothing for a request that is served as usual. */
export type Rule = (request: Request, key: string) => Response | void;

export function s3Refusal(
  status: number,
  code: string,
  message = "",
  headers = {},
): Response {
  const xml =
    `<Error><Code>${code}</Code><Message>${message}</Message></Error>`;
  return new Response(xml, { status, headers });
}

export class MockBucket implements AsyncDisposable {
  readonly objects: Map<
    string,
    {
      body: Uint8Array<ArrayBuffer>;
      metadata?: [string, string][];
      modifiedMs?: number;
    }
  > = new Map();
  readonly options: object;
  readonly #server: Deno.HttpServer<Deno.NetAddr>;

  constructor(rule: Rule = () => {}) {
    this.#server = Deno.serve(
      { hostname: "127.0.0.1", port: 0, onListen: () => {} },
      async (request) => {
        const { pathname, searchParams } = new URL(request.url);
        const key = decodeURIComponent(pathname.slice("/shop/".length));
        const body = new Uint8Array(await request.arrayBuffer());
        return rule(request, key) ??
          (key
            ? this.#object(request, key, body)
            : this.#listing(searchParams.get("prefix") ?? ""));
      },
    );
    this.options = {
      endpoint: `http://127.0.0.1:${this.#server.addr.port}`,
      bucket: "shop",
      access_key_id: "a",
      secret_access_key: "b",
    };
  }

  texts(): string[] {
    return Array.from(this.objects.values(), ({ body }) => textOf(body));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#server.shutdown();
  }

  #listing(prefix: string): Response {
    const entries = [...this.objects].filter(([key]) => key.startsWith(prefix))
      .map(([key, { body, modifiedMs = Date.UTC(2026, 0) }]) =>
        `<Contents><Key>${key}</Key><ETag>${md5(body)}</ETag>` +
        `<Size>${body.length}</Size><LastModified>${
          new Date(modifiedMs).toISOString()
        }</LastModified></Contents>`
      );
    return new Response(
      `<ListBucketResult>${entries.join("")}</ListBucketResult>`,
    );
  }

  #object(
    { method, headers }: Request,
    key: string,
    body: Uint8Array<ArrayBuffer>,
  ): Response {
    const found = this.objects.get(key), etag = found && md5(found.body);
    const isOther = (headers.get("if-match") ?? etag) !== etag;
    if (found && (isOther || headers.has("if-none-match"))) {
      return s3Refusal(412, "PreconditionFailed");
    }
    if (method === "PUT") {
      if ((headers.get("content-md5") ?? md5(body)) !== md5(body)) {
        return s3Refusal(400, "BadDigest");
      }
      const metadata = [...headers].filter(([name]) => name.includes("-meta-"));
      this.objects.set(key, { body, metadata });
      return new Response();
    }
    if (method === "DELETE") {
      this.objects.delete(key);
      return new Response(null, { status: 204 });
    }
    if (!found) return s3Refusal(404, "NoSuchKey");
    const [, from, to] = /(\d+)-(\d+)/.exec(headers.get("range") ?? "") ?? [];
    return new Response(
      from ? found.body.slice(Number(from), Number(to) + 1) : found.body,
      {
        status: from ? 206 : 200,
        headers: [...found.metadata ?? [], ["etag", etag!]],
      },
    );
  }
}

function md5(body: Uint8Array): string {
  return createHash("md5").update(body).digest("base64");
}
