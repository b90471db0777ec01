import { assertEquals, assertMatch, assertThrows } from "@std/assert";
import type { Caller } from "../../../../lib/core/net/access/tokens_file.ts";
import { Access } from "../../../../lib/core/net/access/access.ts";
import { roles } from "../../../../lib/core/net/access/roles.ts";
import {
  linkMs,
  loginMs,
  Logins,
  loginsMax,
  type LoginsParts,
} from "../../../../lib/router/dashboard/logins.ts";

/** Each role is also the name of its token. */
function setup(isRequired: boolean, parts: Partial<LoginsParts> = {}) {
  const tokens = new Map<string, Caller>(
    roles.map((role) => [role, { role, name: role }]),
  );
  const time = { ms: 0 };
  const logins = new Logins({
    httpAddr: "127.0.0.1:1",
    grpc: {},
    grpcUrl: () => "http://127.0.0.1:2",
    access: {
      isRequired,
      hasTokens: true,
      metricsRefusal: () => undefined,
      callerOfToken: (token) => tokens.get(token),
    },
    clock: { nowMs: () => time.ms, monotonicMs: () => time.ms },
    ...parts,
  });
  const rights = (cookie = "", host = "localhost:1"): string => {
    const session = logins.sessionOf(new Headers({ cookie, host }));
    return session.mayOperate ? "operate" : session.mayRead ? "read" : "none";
  };
  const logIn = (
    token: string,
    host = "localhost:1",
    cookie = "",
    page = "/",
  ) =>
    logins.logIn(
      new Headers({ authorization: `Bearer ${token}`, host, cookie }),
      page,
    );
  return { tokens, time, logins, rights, logIn };
}

const waived = { access: new Access({ tokensDisabled: true }) };

Deno.test("Logins lets a browser without a login only read, also on loopback with the waiver", () => {
  const httpAddr = "0.0.0.0:1";
  assertEquals(setup(false).rights(), "read");
  assertEquals(setup(false, { access: new Access() }).rights(), "read");
  assertEquals(setup(false, waived).rights(), "read");
  assertEquals(
    setup(false, { ...waived, httpAddr: "[::1]:1" }).rights("", "[::1]:1"),
    "read",
  );
  assertEquals(setup(false, waived).rights("", "127.0.0.1.example"), "none");
  assertEquals(setup(false, { ...waived, httpAddr }).rights(), "read");
  assertEquals(
    setup(false, { httpAddr, grpc: { tls: { clientCa: "ca" } } }).rights(),
    "none",
  );
  assertEquals(setup(true).rights(), "none");
  const access = new Access({
    tokens: "",
    required: false,
    requiredForMetrics: true,
  });
  assertEquals(setup(false, { access }).rights(), "none");
});

Deno.test("Logins shows the file of a pipeline only after a login", () => {
  const { logins } = setup(false, waived), host = "localhost:1";
  const shows = (cookie: string): boolean =>
    logins.sessionOf(new Headers({ host, cookie })).mayReadFiles;
  assertEquals(shows(""), false);
  const code = logins.newCode("");
  assertEquals(shows(logins.logInOnce(new Headers({ host }), code)), true);
});

Deno.test("Logins gives each token the rights of its role", () => {
  const { rights, logIn } = setup(true);
  assertEquals(
    ["viewer", "node", "operator"].map((role) => rights(logIn(role))),
    ["read", "read", "operate"],
  );
  for (const role of ["source", "service", "sidecar"]) {
    assertThrows(() => logIn(role), Error, `found ${role}`);
  }
  assertThrows(() => logIn("other"), Error, "does not know");
  assertMatch(
    logIn("viewer"),
    /^conveyor_1=[\da-f-]{36}; .*HttpOnly; SameSite=Strict$/,
  );
});

Deno.test("Logins gives a link the rights of its token, for a short time", () => {
  const { logins, rights, time } = setup(true);
  const open = (code: string) =>
    logins.logInOnce(new Headers({ host: "localhost:1" }), code);
  assertEquals(rights(open(logins.newCode("viewer"))), "read");
  assertThrows(() => logins.newCode("other"), Error, "does not know");
  assertThrows(() => logins.newCode(""), Error, "--bearer-token");
  const code = logins.newCode("operator");
  assertEquals(rights(`conveyor_1=${code}`), "none");
  time.ms += linkMs;
  assertThrows(() => open(code), Error, "too old");
});

Deno.test("Logins ends a login by logout, revocation, age, and the limit", () => {
  const ends: ((world: ReturnType<typeof setup>, cookie: string) => unknown)[] =
    [
      ({ logins }, cookie) =>
        logins.logOut(new Headers({ cookie, host: "localhost:1" }), "/"),
      ({ tokens }) => tokens.delete("operator"),
      ({ time }) => time.ms += loginMs,
      ({ logIn }) => Array.from({ length: loginsMax }, () => logIn("viewer")),
    ];
  for (const end of ends) {
    const world = setup(true);
    const cookie = world.logIn("operator");
    end(world, cookie);
    assertEquals(world.rights(cookie), "none");
  }
});

Deno.test("Logins keeps the cookies of routers on one host apart", () => {
  const hosts = ["localhost:1", "localhost:2"];
  const routers = hosts.map((host) => ({ host, ...setup(true) }));
  const cookies = routers.map(({ host, logIn }) => logIn("viewer", host));
  assertEquals(
    routers.map(({ host, rights }) => rights(cookies.join("; "), host)),
    ["read", "read"],
  );
});

Deno.test("Logins ends the former login of a browser at each new one", () => {
  const { logins, rights, logIn } = setup(true), host = "localhost:1";
  const typed = logIn("operator");
  const headers = new Headers({ host, cookie: typed });
  const linked = logins.logInOnce(headers, logins.newCode("viewer"));
  assertEquals([rights(typed), rights(linked)], ["none", "read"]);
  assertThrows(() => logIn("other", host, linked));
  assertEquals(rights(linked), "read");
  const last = logIn("operator", host, linked);
  assertEquals([rights(linked), rights(last)], ["none", "operate"]);
});

Deno.test("Logins skips a cookie that has ended, and a logout ends each cookie", () => {
  const { logins, rights, logIn } = setup(true);
  const cookie = `conveyor_1=ended; ${logIn("viewer")}; ${logIn("operator")}`;
  assertEquals(rights(cookie), "read");
  logins.logOut(new Headers({ cookie, host: "localhost:1" }), "/");
  assertEquals(rights(cookie), "none");
});

Deno.test("Logins sets a typed token's cookie for the folder of the page", () => {
  const { logIn } = setup(true);
  for (
    const [page, path] of [
      ["/", "/"],
      ["/east/", "/east"],
      ["/a/b/index", "/a/b"],
      ["", "/"],
      ["/a; Domain=b/", "/"],
    ]
  ) {
    const parts = logIn("viewer", "localhost:1", "", page).split("; ");
    assertEquals(parts.slice(2, -2), [`Path=${path}`]);
  }
});
