import { assertEquals } from "@std/assert";
import { refusalOfMethod } from "../../../../../lib/core/net/access/call_limit.ts";
import { methodNames } from "../../../../../lib/core/net/access/method_names.ts";
import { permittedAt } from "../../../../../lib/core/net/access/method_roles.ts";
import { servedPaths } from "../../../../fixtures/net/role_tokens.ts";

Deno.test("methodNames has a row for each method of the wire contract, and for no other", () => {
  const rows = Object.entries(methodNames).flatMap(([service, methods]) =>
    Object.keys(methods).map((method) => `/${service}/${method}`)
  );
  assertEquals(rows.sort(), servedPaths().sort());
});

Deno.test("a method without a row is refused to a limited token", () => {
  assertEquals(
    refusalOfMethod("/conveyor.router.RouterAdmin/New"),
    "the call is not open to it",
  );
});

Deno.test("each method of a source, a service and a sidecar is open to its limited token", () => {
  const closed = servedPaths().filter((path) => refusalOfMethod(path));
  const needed = closed.filter((path) =>
    /source|service|sidecar/.test(`${permittedAt(path)}`)
  );
  assertEquals(needed, []);
});

Deno.test("the role sidecar has nothing of Raft, and reads no records", () => {
  const forbidden = /cluster\.(Cluster|Raft|Founding)|Tail|Pull|Letters\/[^K]/;
  const open = servedPaths().filter((path) =>
    forbidden.test(path) && permittedAt(path).includes("sidecar")
  );
  assertEquals(open, []);
});
