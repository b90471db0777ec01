/** The leak checks of the tests fail if a session keeps its timer or its socket. */
import { once } from "node:events";
import net from "node:net";
import { assertEquals } from "@std/assert";
import { clientSessionsEnded } from "../../../../../lib/core/net/runtime/ending_sessions.ts";
import { ownHttp2 } from "../../../../../lib/core/net/runtime/own_http2.ts";

/** A session with a peer that reads nothing. */
async function unreadSession() {
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const socket = net.connect(listener.addr.port, "127.0.0.1");
  const [peer] = await Promise.all([
    listener.accept(),
    once(socket, "connect"),
  ]);
  const session = ownHttp2.connect("http://localhost", {
    createConnection: () => socket,
  });
  return { socket, session, [Symbol.dispose]: () => peer.close() };
}

Deno.test("a session writes no more to a socket that has failed", async () => {
  using unread = await unreadSession();
  const { socket, session } = unread;
  const failed = once(session, "error");
  const alert = new Error("certificate required");
  socket.emit("error", alert);
  assertEquals(socket.destroyed, true);
  assertEquals(await failed, [alert]);
  await clientSessionsEnded(0);
});

for (const end of ["close", "destroy"] as const) {
  Deno.test(`clientSessionsEnded() ends a session after its ${end}, also if the peer reads nothing`, async () => {
    using unread = await unreadSession();
    const { socket, session } = unread;
    socket.write(new Uint8Array(32 * 1024 * 1024));
    session[end]();
    await clientSessionsEnded(0);
    assertEquals([session.destroyed, socket.destroyed], [true, true]);
  });
}

Deno.test("clientSessionsEnded() leaves a closing session that has a call", async () => {
  using unread = await unreadSession();
  const { socket, session } = unread;
  session.request({ ":method": "POST", ":path": "/" }).on("error", () => {});
  session.close();
  await clientSessionsEnded(0);
  assertEquals([session.destroyed, socket.destroyed], [false, false]);
  session.destroy();
  await clientSessionsEnded(0);
});
