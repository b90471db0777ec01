/** A mock for what only Elasticsearch has. Like the server, it answers only the fields in `filter_path`. */

export interface MockAction {
  readonly kind: string;
  readonly _index: string;
  readonly _id?: string;
  readonly document?: Readonly<Record<string, unknown>>;
}

export interface MockNode extends AsyncDisposable {
  readonly url: string;
}

/** `item` answers one action of `_bulk`. `other` answers each other request. */
export function mockNode(
  item: (action: MockAction) => object,
  other: (path: string) => Response = () => Response.json({}),
): MockNode {
  const server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    async (request) => {
      const { pathname, searchParams } = new URL(request.url);
      const lines = (await request.text()).split("\n");
      if (pathname !== "/_bulk") return other(pathname);
      if (lines.pop() !== "") return new Response(null, { status: 400 });
      const wanted = searchParams.get("filter_path")?.split(",");
      const items = [];
      while (lines.length > 0) {
        const [kind, action] = Object.entries<MockAction>(
          JSON.parse(lines.shift()!),
        )[0]!;
        const document = kind !== "delete" && JSON.parse(lines.shift()!);
        const fields = Object.entries(item({ ...action, kind, document }))
          .filter(([name]) => wanted?.includes(`items.*.${name}`) ?? true);
        items.push({ [kind]: Object.fromEntries(fields) });
      }
      return Response.json({ items });
    },
  );
  return {
    url: `http://127.0.0.1:${server.addr.port}`,
    [Symbol.asyncDispose]: () => server.shutdown(),
  };
}
