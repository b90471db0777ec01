import { assertEquals } from "@std/assert";
import { HttpClient } from "../../../../../lib/connectors/shared/http/http_client.ts";

Deno.test("HttpClient shares a connection with other clients, but not its login", async () => {
  const ports = new Set<number>(), logins: (string | null)[] = [];
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    ({ headers }, { remoteAddr }) => {
      ports.add(remoteAddr.port);
      logins.push(headers.get("authorization"));
      return new Response("ok");
    },
  );
  const url = new URL(`http://127.0.0.1:${server.addr.port}`);
  using first = new HttpClient({ username: "a" });
  using second = new HttpClient({});
  await first.send(url);
  await second.send(url);
  first.close();
  await second.send(url);
  assertEquals(logins, ["Basic YTo=", null, null]);
  assertEquals(ports.size, 1);
});
