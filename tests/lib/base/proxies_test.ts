import { assertEquals } from "@std/assert";
import { proxiesIn, throughProxy } from "../../../lib/base/proxies.ts";

function wordsFor(env: Record<string, string>, url: string, status?: number) {
  return throughProxy(proxiesIn((name) => env[name]), url, status);
}

Deno.test("a proxy is named without its login", () => {
  for (const start of ["", "http://", "a:b@", "socks5://a:b@c/d#e@"]) {
    assertEquals(
      wordsFor({ https_proxy: `${start}gate:3128/` }, "https://[::1]:8/a?b"),
      " through the proxy gate:3128 of https_proxy (to bypass it, add ::1 to NO_PROXY)",
    );
  }
});

Deno.test("no proxy is named for a host that NO_PROXY covers", () => {
  const env = {
    HTTP_PROXY: "gate:1",
    NO_PROXY: "a.test, .b.test,10.0.0.0/9,0:0::1,fd00::/8",
  };
  const direct = ["x.a.test", "b.test", "10.127.0.1", "[::1]", "[fd12::3]"];
  const proxied = ["xa.test", "10.128.0.1", "[::2]", "253.0.0.1"];
  assertEquals(
    [...direct, ...proxied].filter((host) => wordsFor(env, `http://${host}`)),
    proxied,
  );
});

Deno.test("an answer names the proxy only if the proxy can have made it", () => {
  const named = (url: string) =>
    [404, 407, 500, 502].filter((status) =>
      wordsFor({ ALL_PROXY: "gate:1" }, url, status)
    );
  assertEquals(named("http://a.test"), [407, 502]);
  assertEquals(named("https://a.test"), []);
});
